// A request of a Docker client, and the answer to it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

struct Request {
  std::string method;
  std::string path;  // "/services/web", without the version, decoded
  std::multimap<std::string, std::string, std::less<>> query;
  std::map<std::string, std::string, std::less<>> headers;  // names in lower case
  std::string body;
  int version = 0;  // 43 for "/v1.43/..."; 0: none was given

  // The first one; empty if there is none.
  std::string_view Query(std::string_view name) const;
  std::string_view Header(std::string_view name) const;
  // As Docker's server reads switches: anything but "", "0", "no", "false" and "none" is true.
  bool Switch(std::string_view name) const;
};

// A time of a query in seconds since 1970, with or without a fraction; nothing if there is none, or
// "0".
Result<std::optional<WallTime>> TimeOf(const Request& request, std::string_view name);

struct Answer {
  int status = 200;
  std::string body;
  std::string type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers;
};

// Splits the target of an HTTP request: "/v1.43/services/a%20b?filters=...". False if it is none.
bool ReadTarget(std::string_view target, Request* out);

// What clients show as "Error response from daemon: ...".
Answer ErrorAnswer(const Status& status);

}  // namespace swarm::dockerapi
