/** Reports the step that begins, with the seconds since the start. stdout is for the paths of the packages. */
export function progress(step) {
  console.error(`${process.uptime().toFixed(0).padStart(5)} s  ${step}`);
}
