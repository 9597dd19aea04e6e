/** Measures for how long one run of a program has worked. The time that its detection and its end take does not count. */
export class Uptime {
  private firstPass: number | undefined;
  private lastPass = 0;
  private duration: number | undefined;

  constructor(private readonly startedAt: number) {}

  /** Milliseconds; 0 until the run has ended. */
  get value(): number {
    return this.duration ?? 0;
  }

  /** A health check has succeeded, or a heartbeat has arrived. */
  passed(now: number): void {
    this.firstPass ??= now;
    this.lastPass = now;
  }

  failedCheck(): void {
    this.duration ??= this.lastPass - (this.firstPass ?? this.lastPass);
  }

  exited(now: number, hasHealthCheck: boolean): void {
    this.duration ??= hasHealthCheck && this.firstPass === undefined ? 0 : now - this.startedAt;
  }
}
