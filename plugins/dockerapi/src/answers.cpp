#include "answers.h"

#include "base/json.h"

namespace swarm::dockerapi {

Result<Json> BodyOf(const Request& request) {
  if (request.body.find_first_not_of(" \t\r\n") == std::string::npos) return Json::object();
  const std::string_view type = request.Header("content-type");
  if (!type.empty() && type.substr(0, type.find(';')) != "application/json") {
    return Status(Code::kInvalidArgument, "unsupported Content-Type header (" + std::string(type) +
                                              "): must be 'application/json'");
  }
  std::string error;
  Json json = base::ParseJson(request.body, &error);
  if (json.is_discarded()) return Status(Code::kInvalidArgument, "invalid JSON: " + error);
  if (json.is_null()) return Json::object();
  if (!json.is_object())
    return Status(Code::kInvalidArgument, "invalid JSON: it must be an object");
  return json;
}

}  // namespace swarm::dockerapi
