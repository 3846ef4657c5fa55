// swarmctl compose ps.
#include <fmt/chrono.h>
#include <fmt/core.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/json.h"
#include "compose_commands/container_facts.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "convert/stack.h"
#include "output/listing.h"
#include "services/port_ranges.h"
#include "stacks/cluster_state.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::ctl {
namespace {

constexpr const char* kPsTable =
    "table {{.Name}}\t{{.Image}}\t{{.Command}}\t{{.Service}}\t{{.RunningFor}}\t{{.Status}}\t"
    "{{.Ports}}";
constexpr std::size_t kShortContainerId = 12;
constexpr std::size_t kShownOfCommand = 20;
constexpr std::size_t kShownOfMount = 15;
// The list does without what the images tell rather than wait for an engine that hangs.
constexpr std::chrono::seconds kPatienceForImages(2);

std::string CommandOfContainer(const pb::ContainerSpec& spec,
                               const swarmd::v1::ImageDefaults& image) {
  const bool has_entrypoint = !spec.command().empty();
  const auto& entrypoint = has_entrypoint ? spec.command() : image.entrypoint();
  std::vector<std::string> words(entrypoint.begin(), entrypoint.end());
  words.append_range(has_entrypoint || !spec.args().empty() ? spec.args() : image.command());
  std::erase(words, "");
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i].contains(' ')) words[i] = "'" + words[i] + "'";
  }
  return Join(words, " ");
}

std::map<std::string, std::string> LabelsOfContainer(const pb::Task& task) {
  const auto& own = task.spec().container().labels();
  std::map<std::string, std::string> out(own.begin(), own.end());
  model::AddComposeLabels(task, &out);
  return out;
}

// The fields of one line of `ps`, under the names that Compose gives them.
class PsRow {
 public:
  PsRow(const Invocation& run, const ComposeContainer& container, const swarmd::v1::Image& image)
      : run_(run), container_(container), task_(container.task()), image_(image.defaults()) {}

  nlohmann::json Fields() const {
    const pb::ContainerSpec& spec = task_.spec().container();
    const auto& created = container_.tasks.back().meta().created_at();
    nlohmann::json out = {
        {"ID", run_.flags.Bool("no-trunc") ? container_.id()
                                           : container_.id().substr(0, kShortContainerId)},
        {"Name", container_.name},
        {"Names", container_.name},
        {"Project", model::StackOf(task_)},
        {"Service", container_.key()},
        {"Image", WrittenImage(container_)},
        {"Command", gotext::Quote(Cut(CommandOfContainer(spec, image_), kShownOfCommand))},
        {"CreatedAt", fmt::format("{:%F %T %z %Z}", fmt::localtime(created.seconds()))},
        {"RunningFor", model::RoughDuration(AgeOf(created)) + " ago"},
        {"State", container_.StateWord()},
        {"Status", StatusText()},
        {"Health", Health() == "none" ? "" : Health()},
        {"ExitCode", ExitCode()},
        {"Labels", PairText(LabelsOfContainer(task_), ",")},
        {"Engine", ""},
        {"Size", "0B"}};
    AddPorts(&out);
    AddMountsAndNetworks(&out);
    return out;
  }

 private:
  const pb::Task& LastRun() const {
    return container_.IsRestarting() ? container_.tasks[1] : task_;
  }

  // Scripts take 0 for success, so a task that has no exit code gets the one that Docker would
  // give.
  int ExitCode() const {
    constexpr int kNotStarted = 128;
    constexpr int kLost = 255;
    if (container_.state() == model::ContainerState::kDead) return kLost;
    const pb::TaskStatus& last = LastRun().status();
    return HasFailedToStart(last) ? kNotStarted : last.container().exit_code();
  }

  std::string Cut(const std::string& text, std::size_t width) const {
    return run_.flags.Bool("no-trunc") ? text : Shortened(text, width);
  }

  Duration AgeOf(const google::protobuf::Timestamp& time) const {
    return run_.now - std::clamp(ToWallTime(time), WallTime(), run_.now);
  }

  std::string_view Health() const {
    const bool inherits = task_.spec().container().healthcheck().test().empty();
    const bool has_check =
        inherits ? image_.has_health_check() : model::HasHealthCheck(task_.spec());
    return model::ContainerHealth(task_, container_.state(), has_check);
  }

  std::string StatusText() const {
    const pb::TaskStatus& last = LastRun().status();
    if (container_.IsRestarting() || HasFailedToStart(last)) {
      return fmt::format("{} ({}) {} ago", container_.IsRestarting() ? "Restarting" : "Exited",
                         ExitCode(), model::RoughDuration(AgeOf(last.timestamp())));
    }
    const std::string node = container_.node_is_down ? run_.client.NodeName(task_.node_id()) : "";
    return model::ContainerStatusText(task_, container_.state(), Health(), node,
                                      AgeOf(task_.status().timestamp()));
  }

  void AddPorts(nlohmann::json* out) const {
    std::vector<PortRange> ranges;
    nlohmann::json& publishers = (*out)["Publishers"] = nlohmann::json::array();
    for (const ContainerPort& one : PortsOfContainer(container_, image_)) {
      AddPort(one.port, HostOfPort(one), &ranges);
      publishers.push_back({{"URL", one.address},
                            {"TargetPort", one.port.target_port()},
                            {"PublishedPort", one.port.published_port()},
                            {"Protocol", ProtocolName(one.port)}});
    }
    (*out)["Ports"] = PortRangesText(ranges);
  }

  void AddMountsAndNetworks(nlohmann::json* out) const {
    std::vector<std::string> mounts;
    std::size_t volumes = 0;
    for (const model::Mount& mount : model::Of(task_).Mounts()) {
      if (mount.spec().type() == pb::Mount::VOLUME) ++volumes;
      if (!mount.source().empty()) mounts.push_back(Cut(mount.source(), kShownOfMount));
    }
    std::vector<std::string> networks;
    for (const pb::NetworkAttachment& attachment : task_.networks()) {
      const pb::NetworkSpec& network = attachment.network().spec();
      if (!network.ingress()) networks.push_back(network.annotations().name());
    }
    (*out)["Mounts"] = Join(mounts, ",");
    (*out)["LocalVolumes"] = std::to_string(volumes);
    (*out)["Networks"] = Join(networks, ",");
  }

  const Invocation& run_;
  const ComposeContainer& container_;
  const pb::Task& task_;
  const swarmd::v1::ImageDefaults image_;
};

nlohmann::json PsTitles() {
  return {{"ID", "CONTAINER ID"},
          {"Name", "NAME"},
          {"Names", "NAMES"},
          {"Project", "PROJECT"},
          {"Service", "SERVICE"},
          {"Image", "IMAGE"},
          {"Command", "COMMAND"},
          {"CreatedAt", "CREATED AT"},
          {"RunningFor", "CREATED"},
          {"State", "STATE"},
          {"Status", "STATUS"},
          {"Health", "HEALTH"},
          {"ExitCode", "EXIT CODE"},
          {"Labels", "LABELS"},
          {"Engine", "ENGINE"},
          {"Size", "SIZE"},
          {"Ports", "PORTS"},
          {"Mounts", "MOUNTS"},
          {"Publishers", nlohmann::json::array()},
          {"Networks", "NETWORKS"},
          {"LocalVolumes", "LOCAL VOLUMES"}};
}

// Templates have no methods, so `.Label "name"` becomes a lookup in a map with the named labels.
class PsTemplate {
 public:
  explicit PsTemplate(std::string text) : text_(std::move(text)) {
    static const RE2 kCall(R"re(\.Label\s+["`]([^"`]*)["`])re");
    re2::StringPiece rest(text_);
    for (std::string name; RE2::FindAndConsume(&rest, kCall, &name);) labels_.insert(name);
    RE2::GlobalReplace(&text_, kCall, R"((index .Label "\1"))");
  }

  Result<std::string> Header() const {
    nlohmann::json titles = PsTitles();
    for (const std::string& name : labels_)
      titles["Label"][name] = name.substr(name.rfind('.') + 1);
    return Render(text_, titles);
  }

  Result<std::string> Line(nlohmann::json fields, const pb::Task& task) const {
    auto all = labels_.empty() ? std::map<std::string, std::string>() : LabelsOfContainer(task);
    for (const std::string& name : labels_) fields["Label"][name] = all[name];
    return Render(text_, fields);
  }

 private:
  std::string text_;
  std::set<std::string> labels_;
};

Status PrintContainers(Invocation& run, const std::string& stack,
                       const std::vector<ComposeContainer>& containers) {
  constexpr std::string_view kTableWord = "table";
  ContainerImages images;
  if (!containers.empty()) {
    const auto listed = run.client.CallWithin(kPatienceForImages, swarmd::v1::Images::kListImages,
                                              ContainerImages::RequestFor(stack, containers));
    if (listed.ok()) images = ContainerImages(**listed);
  }
  std::string format = run.flags.String("format");
  if (format.empty() || format == kTableWord || format == "pretty") format = kPsTable;
  const bool is_table = format.starts_with(kTableWord);
  const PsTemplate lines(is_table ? Trim(format.substr(kTableWord.size())) : format);
  Table table(10, 3);
  if (is_table) {
    SWARM_ASSIGN_OR_RETURN(const std::string header, lines.Header());
    table.Row(Split(header, '\t'));
  }
  for (const ComposeContainer& container : containers) {
    nlohmann::json fields = PsRow(run, container, images.Of(container)).Fields();
    if (format == "json") {
      run.out += base::WriteJson(fields) + "\n";
      continue;
    }
    SWARM_ASSIGN_OR_RETURN(const std::string line, lines.Line(std::move(fields), container.task()));
    if (is_table) table.Row(Split(line, '\t'));
    if (!is_table) PrintRendered(run, line);
  }
  if (is_table) run.out += table.Text();
  return Status::Ok();
}

Result<std::vector<std::string>> WantedStates(Invocation& run) {
  std::vector<std::string> states = run.flags.Strings("status");
  if (!run.flags.Given("filter")) return states;
  const std::vector<std::string> parts = Split(run.flags.String("filter"), '=');
  if (parts.size() != 2) return run.Misused("arguments to --filter should be in form KEY=VAL");
  if (parts[0] != "status")
    return run.Misused("unknown filter " + Escaped(parts[0]) + "; the only filter is status");
  states.push_back(parts[1]);
  return states;
}

// Without arguments, Compose lists the containers of all profiles, and those of `run` with --all.
std::vector<pb::Service> ServicesToList(const Invocation& run, const Selection& selection) {
  std::vector<pb::Service> out = selection.all;
  std::erase_if(out, [&](const pb::Service& service) {
    const model::Service meaning = model::Of(service);
    if (meaning.IsOneOff() && !run.flags.Bool("all")) return true;
    const auto is_meant = [&](const std::string& key) {
      return convert::ServiceName(selection.stack, key) ==
             convert::ServiceName(selection.stack, std::string(model::KeyInCompose(meaning)));
    };
    if (!run.arguments.empty()) return std::ranges::none_of(run.arguments, is_meant);
    return run.flags.Given("orphans") && !run.flags.Bool("orphans") &&
           std::ranges::contains(selection.orphans, service.id(), &pb::Service::id);
  });
  return out;
}

Status ComposePs(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<std::string> states, WantedStates(run));
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, {}));
  // Without the files, a service that is not deployed is no error: scripts ask whether it runs.
  for (const std::string& key : run.arguments) {
    if (selection.project && !selection.project->origins.services.contains(key))
      return {Code::kNotFound, "no such service: " + Escaped(key)};
  }
  const std::vector<pb::Service> services = ServicesToList(run, selection);
  SWARM_ASSIGN_OR_RETURN(auto containers, ListContainers(run.client, services));
  std::erase_if(containers, [&](const ComposeContainer& one) {
    return states.empty() ? !one.IsUp() && !run.flags.Bool("all")
                          : !std::ranges::contains(states, one.StateWord());
  });
  if (run.flags.Bool("quiet")) {
    for (const ComposeContainer& one : containers) run.out += one.id() + "\n";
    return Status::Ok();
  }
  if (!run.flags.Bool("services")) return PrintContainers(run, selection.stack, containers);
  std::vector<std::string> keys;
  for (const ComposeContainer& one : containers) {
    if (!std::ranges::contains(keys, one.key())) keys.push_back(one.key());
  }
  run.out += Join(keys, "\n") + "\n";
  return Status::Ok();
}

Command ComposePsCommand() {
  using K = FlagKind;
  std::vector<FlagSpec> flags = {
      {"all", 'a', K::kBool, "", "Also show stopped containers, and those of `run`"},
      {"filter", 0, K::kString, "", "Show only containers that match status=STATUS"},
      {"format", 0, K::kString, "table",
       "Output format: table, json, or a template such as '{{.Name}}'"},
      {"no-trunc", 0, K::kBool, "", "Do not shorten IDs and commands"},
      {"orphans", 0, K::kBool, "true", "Include the services that the files no longer have"},
      {"quiet", 'q', K::kBool, "", "Only display IDs"},
      {"services", 0, K::kBool, "", "Only display the names of services"},
      {.name = "status",
       .kind = K::kRepeated,
       .default_text = "",
       .help = "Show only containers that are created, running, restarting, exited or dead",
       .choices = {"created", "running", "restarting", "exited", "dead"}}};
  return {"ps", {}, "[SERVICE...]", "List the project's containers", flags, {}, ComposePs};
}

const RegisteredCommand kComposePs(ComposePsCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
