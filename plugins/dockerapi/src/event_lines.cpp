#include "event_lines.h"

#include <cstdint>

#include "json_message.h"

namespace swarm::dockerapi {

std::string EventLine(const changes::Change& change, WallTime when) {
  const auto nanos = static_cast<std::uint64_t>(when.time_since_epoch().count());
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("Type", change.type);
    out.Text("Action", change.action);
    {
      ObjectWriter actor(out.Key("Actor"));
      actor.Text("ID", change.id);
      actor.Texts("Attributes", change.attributes);
    }
    out.Text("scope", "swarm");
    out.Number("time", nanos / 1'000'000'000);
    out.Number("timeNano", nanos);
  }
  return json + "\n";
}

std::string LossLine(const std::string& node_id, const std::string& name, const std::string& why,
                     WallTime when) {
  changes::Change loss;
  loss.type = "daemon";
  loss.action = "events-lost";
  loss.id = node_id;
  loss.attributes = {{"name", name}, {"error", why}};
  return EventLine(loss, when);
}

}  // namespace swarm::dockerapi
