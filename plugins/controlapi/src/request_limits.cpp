#include "request_limits.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "constraint/spread.h"
#include "errors.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"
#include "service/limits.h"
#include "swarm/check.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.pb.h"
#include "text/utf8.h"

namespace swarm::controlapi {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMaxEntries = 16'384;
constexpr std::uint64_t kMaxPort = 65'535;
constexpr std::uint64_t kMaxCount = 0xffff'ffff;
// The largest log entry that a Docker Engine writes. Entries of swarmd may be a little larger.
constexpr std::uint64_t kMaxObjectBytes = 1'500'000;
// Snapshots of more tasks would come near the 2 GiB that one protobuf message can have.
constexpr std::uint64_t kMaxClusterTasks = 2'000'000;
constexpr std::uint64_t kMaxClusterTaskBytes = kKiB * kKiB * kKiB;

struct FieldLimit {
  const char* field;
  // The maximum: entries for a list, seconds for a duration, bytes for another message, or the
  // value of a number.
  std::uint64_t most;
};

// Other lists have the limit kMaxEntries, and other durations kMaxStoredDuration.
constexpr FieldLimit kFieldLimits[] = {
    {"Annotations.indices", 256},
    {"CAConfig.external_cas", 64},
    {"ClusterSpec.task_defaults", 16 * kKiB},
    {"ContainerSpec.configs", 4096},
    {"ContainerSpec.mounts", 4096},
    {"ContainerSpec.secrets", 4096},
    {"CreateNetworkRequest.spec", 32 * kKiB},
    {"CreateVolumeRequest.spec", 256 * kKiB},
    {"DiscreteGenericResource.value", std::uint64_t{1} << 50},
    {"DispatcherConfig.heartbeat_period", 86'400},
    {"EndpointSpec.ports", 15'000},
    {"IPAMOptions.configs", 64},
    {"OrchestrationConfig.task_history_retention_limit", services::kMaxHistory},
    {"Placement.constraints", 1024},
    {"Placement.max_replicas", kMaxCount},
    {"Placement.platforms", 256},
    {"Placement.preferences", constraint::kMaxPreferences},
    {"PortConfig.published_port", kMaxPort},
    {"PortConfig.target_port", kMaxPort},
    {"RaftConfig.election_tick", 10'000},
    {"RaftConfig.heartbeat_tick", 10'000},
    {"RaftConfig.keep_old_snapshots", 1000},
    {"RaftConfig.log_entries_for_slow_followers", 1'000'000},
    {"RaftConfig.snapshot_interval", 1'000'000'000},
    {"Resources.generic", 256},
    {"Resources.memory_bytes", std::uint64_t{1} << 60},
    {"Resources.nano_cpus", 1'000'000'000'000'000},
    {"RestartPolicy.max_attempts", kMaxCount},
    {"ServiceSpec.networks", 256},
    {"TaskSpec.networks", 256},
    {"UpdateClusterRequest.spec", 256 * kKiB},
    {"UpdateConfig.parallelism", kMaxCount},
    {"UpdateNodeRequest.spec", 256 * kKiB},
    {"UpdateVolumeRequest.spec", 256 * kKiB},
};

std::uint64_t LimitOf(const FieldDescriptor& field, std::uint64_t otherwise) {
  static const auto kByField = [] {
    std::unordered_map<const FieldDescriptor*, std::uint64_t> limits;
    const auto& file = *pb::CreateServiceRequest::descriptor()->file();
    for (const FieldLimit& limit : kFieldLimits) {
      const auto* found = file.pool()->FindFieldByName(file.package() + "." + limit.field);
      SWARM_CHECK(found != nullptr, "every limit belongs to a field of the protocol");
      limits.emplace(found, limit.most);
    }
    return limits;
  }();
  const auto found = kByField.find(&field);
  return found == kByField.end() ? otherwise : found->second;
}

// The functions below return what follows the field's name in an error, or "" if all is well.
std::string OverLimitText(const std::string& what, std::uint64_t limit, std::string_view advice) {
  return " " + what + ", and the limit is " + std::to_string(limit) + "; " + std::string(advice);
}

bool IsBlankText(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return std::isspace(c) != 0; });
}

std::string CheckNumber(const FieldDescriptor& field, std::uint64_t value) {
  const std::uint64_t limit = LimitOf(field, UINT64_MAX);
  return value <= limit
             ? ""
             : OverLimitText("is " + std::to_string(value), limit, "use a smaller number");
}

std::string CheckDuration(const FieldDescriptor& field, std::int64_t seconds) {
  const auto limit = static_cast<std::int64_t>(LimitOf(field, kMaxStoredDuration.count()));
  if (seconds >= -limit && seconds <= limit) return "";
  return OverLimitText("is " + std::to_string(seconds) + " seconds",
                       static_cast<std::uint64_t>(limit), "use a shorter time");
}

// Checks only the enums that decide what a manager does. For other enums, a newer peer may know
// more values.
std::string CheckEnum(const FieldDescriptor& field, int value) {
  const auto* owner = field.containing_type();
  const bool closed = owner == pb::NodeSpec::descriptor() || owner == pb::PortConfig::descriptor();
  if (!closed || field.enum_type()->FindValueByNumber(value) != nullptr) return "";
  std::string text = " is " + std::to_string(value) + "; use one of";
  for (int i = 0; i < field.enum_type()->value_count(); ++i) {
    text += (i == 0 ? " " : ", ") + field.enum_type()->value(i)->name();
  }
  return text;
}

std::string CheckFields(const Descriptor& type, std::string_view encoded);

std::string CheckPart(const FieldDescriptor& field, std::string_view encoded) {
  const Descriptor& type = *field.message_type();
  if (&type == google::protobuf::Duration::descriptor()) {
    google::protobuf::Duration duration;
    duration.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
    return CheckDuration(field, duration.seconds());
  }
  if (std::string wrong = CheckFields(type, encoded); !wrong.empty()) return wrong;
  const std::uint64_t limit = field.is_repeated() ? 0 : LimitOf(field, 0);
  if (limit == 0 || encoded.size() <= limit) return "";
  return OverLimitText("has " + std::to_string(encoded.size()) + " bytes", limit,
                       "use fewer or shorter labels and options");
}

std::string CheckBytes(const FieldDescriptor& field, std::string_view bytes) {
  static const FieldDescriptor* const kName =
      pb::Annotations::descriptor()->FindFieldByNumber(pb::Annotations::kNameFieldNumber);
  const FieldDescriptor::Type type = field.type();
  if (type == FieldDescriptor::TYPE_MESSAGE) return CheckPart(field, bytes);
  if (type != FieldDescriptor::TYPE_STRING) return "";
  if (!gotext::IsUtf8(bytes)) return " is not UTF-8 text";
  // A missing name passes here, because each method returns SwarmKit's error for it.
  const bool blank = &field == kName && !bytes.empty() && IsBlankText(bytes);
  return blank ? " is blank; choose a name" : "";
}

std::string CheckVarint(const FieldDescriptor& field, std::uint64_t value) {
  if (field.is_repeated()) return "";
  switch (field.type()) {
    case FieldDescriptor::TYPE_ENUM:
      return CheckEnum(field, static_cast<int>(value));
    case FieldDescriptor::TYPE_UINT32:
    case FieldDescriptor::TYPE_UINT64:
      return CheckNumber(field, value);
    case FieldDescriptor::TYPE_INT64:
      // A negative number means "unlimited", or the method refuses it.
      return static_cast<std::int64_t>(value) < 0 ? "" : CheckNumber(field, value);
    default:
      return "";
  }
}

// Reads the value that follows `tag`. `field` is null if the value is to be skipped.
std::string CheckValue(const FieldDescriptor* field, std::uint32_t tag, std::string_view encoded,
                       CodedInputStream& in) {
  const auto wire_type = WireFormatLite::GetTagWireType(tag);
  std::uint64_t number = 0;
  int size = 0;
  if (field != nullptr && wire_type == WireFormatLite::WIRETYPE_VARINT) {
    return in.ReadVarint64(&number) ? CheckVarint(*field, number) : "";
  }
  if (field != nullptr && wire_type == WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
    if (!in.ReadVarintSizeAsInt(&size) || !in.Skip(size)) return "";
    return CheckBytes(*field, encoded.substr(in.CurrentPosition() - size, size));
  }
  WireFormatLite::SkipField(&in, tag);
  return "";
}

// `encoded` must be fresh from protobuf's serializer: it has only the fields that are set, and the
// entries of a list are adjacent. Reflection over each field would take several times as long. No
// message of the protocol contains itself, so the recursion depth does not depend on the request.
// No writing request has a list of numbers, which would count as one value here.
std::string CheckFields(const Descriptor& type, std::string_view encoded) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(encoded.data()),
                      static_cast<int>(encoded.size()));
  for (std::uint32_t tag = in.ReadTag(); tag != 0;) {
    const FieldDescriptor* field = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    const bool list = field != nullptr && field->is_repeated();
    std::string wrong;
    std::uint64_t count = 0;
    for (const std::uint32_t first = tag; tag == first; tag = in.ReadTag(), ++count) {
      const std::string of_value = CheckValue(wrong.empty() ? field : nullptr, tag, encoded, in);
      if (!of_value.empty()) wrong = list ? "[" + std::to_string(count) + "]" + of_value : of_value;
    }
    if (const std::uint64_t limit = list ? LimitOf(*field, kMaxEntries) : count; count > limit) {
      const bool are_ports = field->message_type() == pb::PortConfig::descriptor();
      wrong = OverLimitText("has " + std::to_string(count) + " entries", limit,
                            are_ports ? "use fewer, or use `network_mode: host`, with which the "
                                        "service needs no published ports"
                                      : "use fewer");
    }
    if (field != nullptr && !wrong.empty()) return "." + field->name() + wrong;
  }
  return "";
}

Status Refusal(std::string_view name, const std::string& text) {
  constexpr std::size_t kLongestName = 64;
  return Invalid(name.empty() ? text : gotext::Quote(name.substr(0, kLongestName)) + ": " + text);
}

struct Demand {
  std::uint64_t tasks = 0;
  std::uint64_t bytes = 0;
};

// Returns the tasks that the orchestrator will create, which may be fewer than the spec asks for.
Demand DemandOf(const pb::ServiceSpec& spec, const Reader& view) {
  const std::size_t bytes = services::TaskBytes(spec, view);
  const std::uint64_t tasks = std::min(services::WantedTasks(spec), services::AllowedTasks(bytes));
  return {tasks, tasks * bytes};
}

// Checks the number and the size of all tasks in the cluster. That requires reading every service,
// so small or shrinking services are not checked. They can therefore still be changed in a full
// cluster.
std::string CheckClusterDemand(const Demand& own, const pb::Service* stored, const Reader& view) {
  if (own.tasks < 1000 && own.bytes < 4 * kKiB * kKiB) return "";
  const Demand before = stored != nullptr ? DemandOf(stored->spec(), view) : Demand();
  if (own.tasks <= before.tasks && own.bytes <= before.bytes) return "";
  Demand all{own.tasks - before.tasks, own.bytes - before.bytes};
  (void)view.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    const Demand other = DemandOf(service.spec(), view);
    all.tasks += other.tasks;
    all.bytes += other.bytes;
  });
  constexpr std::string_view kAdvice = "scale this service or others down";
  if (all.tasks > kMaxClusterTasks) {
    return "all services" + OverLimitText("would have " + std::to_string(all.tasks) + " tasks",
                                          kMaxClusterTasks, kAdvice);
  }
  if (all.bytes <= kMaxClusterTaskBytes) return "";
  return "the tasks of all services" +
         OverLimitText("would need " + std::to_string(all.bytes) + " bytes", kMaxClusterTaskBytes,
                       kAdvice);
}

std::string CheckTasks(const pb::ServiceSpec& spec, const pb::Service* stored, const Reader& view) {
  const std::size_t bytes = services::TaskBytes(spec, view);
  if (bytes > services::kMaxTaskBytes) {
    return "each task" +
           OverLimitText("would need " + std::to_string(bytes) + " bytes", services::kMaxTaskBytes,
                         "move large values into configs, or use fewer ports or networks");
  }
  const std::uint64_t wanted = services::WantedTasks(spec);
  const std::uint64_t asked = std::max(wanted, spec.replicated_job().max_concurrent());
  if (asked > services::kMaxTasks) {
    return "the service" + OverLimitText("asks for " + std::to_string(asked) + " tasks",
                                         services::kMaxTasks, "ask for fewer replicas");
  }
  if (wanted > services::AllowedTasks(bytes)) {
    return "the service" +
           OverLimitText("asks for " + std::to_string(wanted) + " tasks of " +
                             std::to_string(bytes) + " bytes",
                         services::AllowedTasks(bytes),
                         "ask for fewer replicas, or move large values into configs");
  }
  return CheckClusterDemand({wanted, wanted * bytes}, stored, view);
}

}  // namespace

Status CheckFieldLimits(const Message& request, std::string_view name) {
  const std::string wrong = CheckFields(*request.GetDescriptor(), request.SerializeAsString());
  if (wrong.empty()) return Status::Ok();
  // Check UTF-8 first: its error quotes the broken text safely, and no other error may contain that
  // text.
  SWARM_RETURN_IF_ERROR(text::CheckUtf8(request));
  return Refusal(name, wrong.substr(1));
}

Status CheckTaskLimits(const pb::ServiceSpec& spec, const pb::Service* stored, const Reader& view) {
  const std::string wrong = CheckTasks(spec, stored, view);
  return wrong.empty() ? Status::Ok() : Refusal(spec.annotations().name(), wrong);
}

Status CheckObjectSize(const Message& object) {
  const std::size_t bytes = object.ByteSizeLong();
  if (bytes <= kMaxObjectBytes) return Status::Ok();
  const bool service = object.GetDescriptor() == pb::Service::descriptor();
  return Invalid(
      "the object" +
      OverLimitText("would have " + std::to_string(bytes) + " bytes", kMaxObjectBytes,
                    service ? "it keeps its previous version, so remove it and create it again"
                            : "make its labels or its data smaller"));
}

Status CheckFiltersNotBlank(const Message& filters) {
  const auto& of = *filters.GetReflection();
  for (const char* name : {"names", "name_prefixes", "id_prefixes", "labels", "node_labels"}) {
    const FieldDescriptor* field = filters.GetDescriptor()->FindFieldByName(name);
    for (int i = 0; field != nullptr && i < of.FieldSize(filters, field); ++i) {
      std::string text;
      if (field->is_map()) {
        const Message& entry = of.GetRepeatedMessage(filters, field, i);
        text = entry.GetReflection()->GetString(entry, field->message_type()->map_key());
      } else {
        text = of.GetRepeatedString(filters, field, i);
      }
      if (IsBlankText(text)) {
        return Invalid(std::string("the filter ") + name +
                       " has a blank entry; give it a value, or leave it out");
      }
    }
  }
  return Status::Ok();
}

}  // namespace swarm::controlapi
