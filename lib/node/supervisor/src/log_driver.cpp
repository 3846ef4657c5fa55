#include "supervisor/log_driver.h"

#include <re2/re2.h>
#include <sys/un.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "base/json.h"
#include "base/strings.h"
#include "supervisor/machine.h"
#include "swarm/task.h"
#include "template/render.h"

namespace swarm::supervisor {
namespace {

using TextMap = std::map<std::string, std::string>;

constexpr std::size_t kLongestLogOption = 1024;
// Within these limits, a message with its fields fits into one datagram, and journald accepts it.
constexpr std::size_t kMostJournalFields = 256;
constexpr std::size_t kMostJournalBytes = 64 << 10;
constexpr std::size_t kLongestFieldName = 64;

Status BadOption(const std::string& key, const std::string& value, const std::string& why) {
  return {Code::kInvalidArgument, "log option " + key + "=" + value.substr(0, 200) + " " + why};
}

bool IsShortLine(const std::string& text) {
  return text.size() <= kLongestLogOption &&
         std::ranges::none_of(text, [](unsigned char c) { return c < ' '; });
}

std::optional<int> FacilityNumber(const std::string& name) {
  constexpr std::string_view kNames[] = {
      "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",    "news",
      "uucp",   "cron",   "authpriv", "ftp",    "12",     "13",     "14",     "15",
      "local0", "local1", "local2",   "local3", "local4", "local5", "local6", "local7"};
  for (int number = 0; number < std::ssize(kNames); ++number) {
    if (name == kNames[number] || name == std::to_string(number)) return number;
  }
  return std::nullopt;
}

std::string JournalFieldName(const std::string& name) {
  std::string out = base::ToUpper(name);
  std::ranges::replace_if(
      out, [](char c) { return (c < 'A' || c > 'Z') && (c < '0' || c > '9'); }, '_');
  return out.erase(0, out.find_first_not_of('_'));
}

// Returns whether a service may set this journal field. A service must not pass its logs off as
// those of another container or a systemd unit. That also rules out OBJECT_* and COREDUMP_*, which
// journalctl trusts if the sender is root.
bool IsFreeFieldName(const std::string& name) {
  for (const char* prefix :
       {"CONTAINER_ID", "CONTAINER_LOG_", "CONTAINER_PARTIAL_", "COREDUMP", "OBJECT_", "SYSLOG_"}) {
    if (name.starts_with(prefix)) return name == "SYSLOG_IDENTIFIER";
  }
  return !name.empty() && name.size() <= kLongestFieldName && name[0] > '9' && name != "MESSAGE" &&
         name != "MESSAGE_ID" && name != "PRIORITY" && name != "CONTAINER_NAME";
}

class LogDriverSetup {
 public:
  LogDriverSetup(const pb::Task& task, const LoggedImage& image, Plan& plan)
      : task_(task), image_(image), plan_(plan), name_(TaskName(TaskFromProto(task))) {}

  Status Run(const pb::Driver& driver) {
    options_.insert(driver.options().begin(), driver.options().end());
    for (const auto& [key, value] : options_) {
      if (!IsShortLine(value)) return BadOption(key, value, "must be one line of at most 1 KiB");
    }
    settings_["driver"] = driver.name();
    SWARM_RETURN_IF_ERROR(ReadTag());
    SWARM_RETURN_IF_ERROR(driver.name() == "journald" ? ReadJournald() : ReadSyslog());
    for (const auto& [key, value] : settings_)
      plan_.log_shipping.push_back((key + "=").append(value));
    if (Take("mode", "non-blocking") != "non-blocking")
      plan_.notes.emplace_back("not applied: the log option mode; a task never waits for its log");
    // The remaining options configure the log files, or are noted as not applied.
    pb::Driver files;
    for (const auto& [key, value] : options_) {
      const bool cache = key == "cache-max-size" || key == "cache-max-file";
      (*files.mutable_options())[cache ? key.substr(key.find('-') + 1) : key] = value;
    }
    return SetUpOutput(files, &plan_);
  }

 private:
  std::string Take(const std::string& key, const std::string& otherwise = "") {
    const auto option = options_.extract(key);
    return option && !option.mapped().empty() ? option.mapped() : otherwise;
  }

  TextMap Labels() const {
    TextMap out = image_.labels;
    for (const auto& [key, value] : task_.spec().container().labels()) out[key] = value;
    out["com.docker.swarm.node.id"] = task_.node_id();
    out["com.docker.swarm.service.id"] = task_.service_id();
    out["com.docker.swarm.service.name"] = task_.service_annotations().name();
    out["com.docker.swarm.task.id"] = task_.id();
    out["com.docker.swarm.task.name"] = name_;
    return out;
  }

  Status ReadTag() {
    const std::string text = Take("tag", "{{.ID}}");
    const std::string& image = task_.spec().container().image();
    const auto tag =
        templates::Render(text, {{"ID", task_.id().substr(0, 12)},
                                 {"FullID", task_.id()},
                                 {"Name", name_},
                                 {"ImageID", image_.id.substr(image_.id.find(':') + 1, 12)},
                                 {"ImageFullID", image_.id},
                                 {"ImageName", image},
                                 {"DaemonName", "docker"},
                                 {"Hostname", MachineName()},
                                 {"Command", base::Join(plan_.command, " ")},
                                 {"ContainerID", task_.id()},
                                 {"ContainerName", "/" + name_},
                                 {"ContainerImageID", image_.id},
                                 {"ContainerImageName", image},
                                 {"ContainerEnv", plan_.environment},
                                 {"ContainerLabels", Labels()}});
    if (!tag.ok()) return BadOption("tag", text, "is invalid: " + tag.status().message());
    if (!IsShortLine(*tag)) return BadOption("tag", text, "must give one line of at most 1 KiB");
    settings_["tag"] = *tag;
    return Status::Ok();
  }

  Status ReadAddress(const std::string& address) {
    const std::size_t mark = address.find("://");
    const std::string protocol = mark == address.npos ? "" : address.substr(0, mark);
    const std::string rest = mark == address.npos ? "" : address.substr(mark + 3);
    settings_.insert({{"address", address}, {"protocol", protocol}});
    if (protocol == "unix" || protocol == "unixgram") {
      settings_["path"] = rest;
      if (rest.starts_with('/') && rest.size() < sizeof(sockaddr_un::sun_path)) return Status::Ok();
    } else if (protocol == "udp" || protocol == "tcp" || protocol == "tcp+tls") {
      auto server = base::HostPort::Split(rest.substr(0, rest.find('/')));
      if (server.port.empty()) server.port = "514";
      settings_["host"] = server.host.empty() ? "localhost" : server.host;
      settings_["port"] = server.port;
      if (server.port_number().value_or(0) != 0) return Status::Ok();
    }
    return BadOption("syslog-address", address,
                     "must be udp://, tcp:// or tcp+tls:// with HOST[:PORT], or unix:// or "
                     "unixgram:// with an absolute path of at most 107 bytes");
  }

  Status ReadSyslog() {
    SWARM_RETURN_IF_ERROR(ReadAddress(Take("syslog-address", "unix:///dev/log")));
    const std::string facility = Take("syslog-facility", "daemon");
    const std::optional<int> number = FacilityNumber(facility);
    if (!number)
      return BadOption("syslog-facility", facility, "must be a name such as local0, or 0 to 23");
    settings_["facility"] = std::to_string(*number);
    const std::string format = Take("syslog-format");
    if (!format.empty() && format != "rfc3164" && format != "rfc5424" && format != "rfc5424micro")
      return BadOption("syslog-format", format, "must be rfc3164, rfc5424 or rfc5424micro");
    settings_["syslog-format"] = format;
    return settings_["protocol"] == "tcp+tls" ? ReadTls() : Status::Ok();
  }

  Status ReadTls() {
    for (const char* key : {"syslog-tls-ca-cert", "syslog-tls-cert", "syslog-tls-key"}) {
      const std::string& path = settings_[key] = Take(key);
      if (!path.empty() && !path.starts_with('/'))
        return BadOption(key, path, "must be an absolute path on the node");
    }
    if (settings_["syslog-tls-cert"].empty() != settings_["syslog-tls-key"].empty()) {
      return {Code::kInvalidArgument,
              "the log options syslog-tls-cert and syslog-tls-key must be given together"};
    }
    const std::string key = "syslog-tls-skip-verify";
    const std::string skip = base::ToLower(Take(key, "false"));
    if (skip == "true" || skip == "1") {
      settings_[key] = skip;
    } else if (skip != "false" && skip != "0") {
      return BadOption(key, skip, "must be true or false");
    }
    return Status::Ok();
  }

  Status ReadJournald() {
    TextMap fields = {{"CONTAINER_ID", task_.id().substr(0, 12)},
                      {"CONTAINER_ID_FULL", task_.id()},
                      {"CONTAINER_NAME", name_},
                      {"CONTAINER_TAG", settings_["tag"]},
                      {"SYSLOG_IDENTIFIER", settings_["tag"]},
                      {"IMAGE_NAME", task_.spec().container().image()}};
    TextMap variables;
    for (const std::string& entry : plan_.environment)
      variables[entry.substr(0, entry.find('='))] = entry.substr(entry.find('=') + 1);
    SWARM_RETURN_IF_ERROR(SelectFields("labels", Labels(), &fields));
    SWARM_RETURN_IF_ERROR(SelectFields("env", variables, &fields));
    std::size_t bytes = 0;
    for (const auto& [name, value] : fields) {
      settings_["field." + name] = value;
      bytes += name.size() + value.size();
    }
    if (fields.size() > kMostJournalFields || bytes > kMostJournalBytes) {
      return {Code::kInvalidArgument,
              "the log options labels and env give more than 256 fields or 64 KiB; select fewer"};
    }
    return ReadAddress("unixgram:///run/systemd/journal/socket");
  }

  Status SelectFields(const std::string& option, const TextMap& from, TextMap* fields) {
    const std::vector<std::string> listed = base::SplitNonEmpty(Take(option), ",");
    const std::string pattern = Take(option + "-regex");
    re2::RE2::Options limits(re2::RE2::Quiet);
    limits.set_max_mem(64 << 10);
    const re2::RE2 expression(pattern, limits);
    if (!expression.ok())
      return BadOption(option + "-regex", pattern, "is invalid: " + expression.error());
    for (const auto& [key, value] : from) {
      if (std::ranges::find(listed, key) == listed.end() &&
          (pattern.empty() ||
           !re2::RE2::PartialMatch(key.substr(0, kLongestLogOption), expression)))
        continue;
      const std::string name = JournalFieldName(key);
      if (IsFreeFieldName(name)) {
        (*fields)[name] = value;
      } else {
        plan_.notes.push_back("not applied: the journal field " + name.substr(0, 200) +
                              ", whose name is reserved or invalid");
      }
    }
    return Status::Ok();
  }

  const pb::Task& task_;
  const LoggedImage& image_;
  Plan& plan_;
  const std::string name_;
  TextMap options_;  // the options not yet consumed
  TextMap settings_;
};

}  // namespace

Status SetUpLogDriver(const pb::Task& task, const LoggedImage& image, Plan* plan) {
  const pb::Driver& driver = task.has_log_driver() ? task.log_driver() : task.spec().log_driver();
  if (driver.name() == "journald" || driver.name() == "syslog")
    return LogDriverSetup(task, image, *plan).Run(driver);
  const Status status = SetUpOutput(driver, plan);
  if (status.code() != Code::kUnimplemented) return status;
  return {Code::kUnimplemented, "executor-oci cannot give a container log driver \"" +
                                    driver.name() +
                                    "\" (only json-file, local, journald, syslog and none); change "
                                    "the service or run it with the executor docker"};
}

}  // namespace swarm::supervisor
