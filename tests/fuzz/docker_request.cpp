#include "base/json.h"
#include "clients.h"
#include "filters.h"
#include "json_message.h"
#include "request.h"
#include "swarm/service_spec.h"
#include "swarm/shapes.h"
#include "wire_message.h"

namespace swarm::fuzz {

void DockerRequest(std::string_view input) {
  using namespace dockerapi;
  Request request;
  if (http::ReadTarget(input, &request)) {
    StripApiVersion(&request);
    (void)Filters::Read(request.Query("filters"), {}).ok();
  }
  (void)Filters::Read(input, {}).ok();
  (void)ParseFilterTime(std::string(input), WallTime());
  std::string json;
  ObjectWriter(json).Fields(WireMessage(input), *pb::Task::descriptor(), kTaskShape);
  SWARM_CHECK(Json::accept(json), "any bytes are written as JSON");
  const auto spec = ReadServiceSpec(base::ParseJson(input));
  if (!spec.ok()) return;
  json.clear();
  Append(*spec, kServiceSpecShape, json);
  SWARM_CHECK(Json::accept(json), "a service is written as JSON");
}

}  // namespace swarm::fuzz
