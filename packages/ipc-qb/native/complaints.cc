#include "complaints.h"

#include <syslog.h>

#include <cstring>
#include <mutex>
#include <utility>

namespace coterie {

namespace {

/** The most complaints that are kept. Nobody reads longer lists. */
constexpr size_t kMost = 100;

std::mutex mutex;
std::vector<Complaint> complaints;

void Hear(int32_t, qb_log_callsite* site, timespec*, const char* text) {
  const char* file = strrchr(site->filename, '/');
  Complain({std::string(file == nullptr ? site->filename : file + 1) + ":" + std::to_string(site->lineno), text});
}

}  // namespace

void HearComplaints(const Libqb* qb) {
  qb->log_init("coteried", LOG_DAEMON, LOG_EMERG);
  qb->log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
  const int32_t target = qb->log_custom_open(Hear, nullptr, nullptr, nullptr);
  if (target < 0) return;
  qb->log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", LOG_WARNING);
  qb->log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
}

void Complain(Complaint complaint) {
  const std::lock_guard<std::mutex> lock(mutex);
  if (complaints.size() < kMost) complaints.push_back(std::move(complaint));
}

std::vector<Complaint> TakeComplaints() {
  const std::lock_guard<std::mutex> lock(mutex);
  return std::exchange(complaints, {});
}

}  // namespace coterie
