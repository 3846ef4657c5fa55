#include "lists.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <tuple>
#include <utility>
#include <vector>

#include "base/strings.h"

namespace swarm::webview {
namespace {

constexpr std::size_t kMostItems = 200;

// "running", "drain": the names of the protocol in lower case.
template <class Enum>
std::string Word(Enum value) {
  const auto* found = google::protobuf::GetEnumDescriptor<Enum>()->FindValueByNumber(value);
  return found == nullptr ? "unknown" : base::ToLower(found->name());
}

Status ReadNumber(std::string_view text, const char* name, std::size_t* out) {
  if (text.empty()) return Status::Ok();
  const char* end = text.data() + text.size();
  if (std::from_chars(text.data(), end, *out).ptr == end) return Status::Ok();
  return {Code::kInvalidArgument, std::string(name) + " is not a number"};
}

template <class M>
std::vector<std::shared_ptr<const M>> Matching(const View& view, const Range& range,
                                               std::string (*text)(const M&)) {
  auto all = view.Find<M>(By::All());
  if (!all.ok()) return {};
  if (!range.search.empty()) {
    std::erase_if(*all, [&](const auto& object) {
      return base::ToLower(text(*object)).find(range.search) == std::string::npos;
    });
  }
  return std::move(*all);
}

// The items of the range, in order; only these are sorted.
template <class Items, class Less, class Show>
Json Part(Items items, const Range& range, const Less& less, const Show& show) {
  const std::size_t begin = std::min(range.offset, items.size());
  const std::size_t end = std::min(begin + range.limit, items.size());
  const auto at = [&items](std::size_t place) {
    return items.begin() + static_cast<std::ptrdiff_t>(place);
  };
  std::partial_sort(items.begin(), at(end), items.end(), less);
  Json out = Json::array();
  for (auto item = at(begin); item != at(end); ++item) out.push_back(show(**item));
  return {{"total", items.size()}, {"items", std::move(out)}};
}

std::string NameOf(const pb::Node& node) {
  return node.description().hostname().empty() ? node.id() : node.description().hostname();
}

std::string ImageOf(const pb::Service& service) {
  const std::string& image = service.spec().task().container().image();
  return image.substr(0, image.find('@'));
}

const char* ModeOf(const pb::ServiceSpec& spec) {
  switch (spec.mode_case()) {
    case pb::ServiceSpec::kGlobal:
      return "global";
    case pb::ServiceSpec::kReplicatedJob:
      return "job";
    case pb::ServiceSpec::kGlobalJob:
      return "global job";
    default:
      return "replicated";
  }
}

Json DescribeTask(const View& view, const Task& task) {
  const auto node = task.node_id.empty() ? nullptr : view.Get<pb::Node>(task.node_id);
  const auto service = task.service_id.empty() ? nullptr : view.Get<pb::Service>(task.service_id);
  const TaskTime since = TaskTimestamp(task);
  return {{"id", task.id},
          {"name", TaskName(task)},
          {"slot", task.slot},
          {"service", task.service_id},
          {"serviceName", service ? service->spec().annotations().name() : ""},
          {"node", task.node_id},
          {"nodeName", node ? NameOf(*node) : ""},
          {"state", Word(task.status.state)},
          {"desired", Word(task.desired_state)},
          {"message", task.status.message},
          {"error", task.status.err},
          {"since", since.seconds}};
}

}  // namespace

Result<Range> RangeOf(const http::ServerRequest& request) {
  Range range;
  range.search = base::ToLower(std::string(request.Query("search")));
  SWARM_RETURN_IF_ERROR(ReadNumber(request.Query("offset"), "offset", &range.offset));
  SWARM_RETURN_IF_ERROR(ReadNumber(request.Query("limit"), "limit", &range.limit));
  range.limit = std::min(range.limit, kMostItems);
  return range;
}

Json Overview(const View& view, const Tally& tally) {
  Json tasks = Json::object();
  for (const auto& [state, count] : tally.states()) tasks[Word(state)] = count;
  Json nodes = Json::object();
  (void)view.FindMessages(Table::kNode, By::All(), [&nodes](const MessagePtr& message) {
    const std::string state = Word(static_cast<const pb::Node&>(*message).status().state());
    nodes[state] = nodes.value(state, 0) + 1;
    return true;
  });
  return {{"tasks", std::move(tasks)},
          {"nodes", std::move(nodes)},
          {"services", view.Count(Table::kService)},
          {"networks", view.Count(Table::kNetwork)}};
}

Json Describe(const pb::Service& service, const Share& tasks) {
  const pb::ServiceSpec& spec = service.spec();
  Json out = {{"id", service.id()},        {"name", spec.annotations().name()},
              {"image", ImageOf(service)}, {"mode", ModeOf(spec)},
              {"running", tasks.running},  {"waiting", tasks.waiting}};
  if (spec.has_replicated()) out["replicas"] = spec.replicated().replicas();
  if (service.has_update_status()) {
    out["update"] = Word(service.update_status().state());
    out["updateMessage"] = service.update_status().message();
  }
  Json ports = Json::array();
  for (const pb::PortConfig& port : service.endpoint().ports()) {
    ports.push_back(std::to_string(port.published_port()) + " to " +
                    std::to_string(port.target_port()) + " " + Word(port.protocol()));
  }
  out["ports"] = std::move(ports);
  return out;
}

Json Describe(const pb::Node& node, const Share& tasks) {
  return {{"id", node.id()},
          {"name", NameOf(node)},
          {"role", Word(node.role())},
          {"availability", Word(node.spec().availability())},
          {"state", Word(node.status().state())},
          {"message", node.status().message()},
          {"address", node.status().addr()},
          {"cpus", static_cast<double>(node.description().resources().nano_cpus()) / 1e9},
          {"memory", node.description().resources().memory_bytes()},
          {"running", tasks.running},
          {"waiting", tasks.waiting}};
}

Json Services(const View& view, const Tally& tally, const Range& range) {
  const auto order = [&tally](const pb::Service& service) {
    const Share tasks = tally.OfService(service.id());
    const bool complete =
        tasks.waiting == 0 && tasks.running >= service.spec().replicated().replicas();
    return std::tuple(complete, std::string_view(service.spec().annotations().name()));
  };
  return Part(
      Matching<pb::Service>(view, range,
                            [](const pb::Service& service) {
                              return service.spec().annotations().name() + " " + ImageOf(service);
                            }),
      range, [&order](const auto& a, const auto& b) { return order(*a) < order(*b); },
      [&tally](const pb::Service& service) {
        return Describe(service, tally.OfService(service.id()));
      });
}

Json Nodes(const View& view, const Tally& tally, const Range& range) {
  // Those in trouble come first.
  const auto order = [](const pb::Node& node) {
    return std::tuple(node.status().state() == pb::NodeStatus::READY, NameOf(node), node.id());
  };
  return Part(
      Matching<pb::Node>(
          view, range,
          [](const pb::Node& node) { return NameOf(node) + " " + node.status().addr(); }),
      range, [&order](const auto& a, const auto& b) { return order(*a) < order(*b); },
      [&tally](const pb::Node& node) { return Describe(node, tally.OfNode(node.id())); });
}

Json Networks(const View& view, const Range& range) {
  return Part(
      Matching<pb::Network>(
          view, range,
          [](const pb::Network& network) { return network.spec().annotations().name(); }),
      range,
      [](const auto& a, const auto& b) {
        return a->spec().annotations().name() < b->spec().annotations().name();
      },
      [](const pb::Network& network) -> Json {
        Json subnets = Json::array();
        for (const pb::IPAMConfig& config : network.ipam().configs())
          subnets.push_back(config.subnet());
        const std::string& driver = network.driver_state().name();
        return {{"id", network.id()},
                {"name", network.spec().annotations().name()},
                {"driver", driver.empty() ? network.spec().driver_config().name() : driver},
                {"subnets", std::move(subnets)}};
      });
}

Json Tasks(const View& view, const By& by, const Range& range) {
  auto tasks = view.FindTasks(by);
  if (!tasks.ok()) return {{"total", 0}, {"items", Json::array()}};
  const auto order = [](const Task& task) {
    return std::tuple(task.desired_state > pb::COMPLETE || task.status.state > pb::RUNNING,
                      task.slot, -task.created_at.seconds, std::string_view(task.id));
  };
  return Part(
      std::move(*tasks), range,
      [&order](const TaskPtr& a, const TaskPtr& b) { return order(*a) < order(*b); },
      [&view](const Task& task) { return DescribeTask(view, task); });
}

}  // namespace swarm::webview
