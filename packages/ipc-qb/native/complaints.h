// The problems that libqb reports. It writes them only to its own log, which is not used here.
#pragma once

#include <string>
#include <vector>

#include "libqb.h"

namespace coterie {

struct Complaint {
  /** The line in the sources of libqb, which is the same for all complaints of a kind. */
  std::string where;
  std::string text;
};

/** Starts to collect errors and warnings for TakeComplaints. Call this once in a process. */
void HearComplaints(const Libqb* qb);
/** Adds a complaint about what this addon makes libqb do. */
void Complain(Complaint complaint);
std::vector<Complaint> TakeComplaints();

}  // namespace coterie
