#include "task_wire/reader.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "task_wire/field_writer.h"
#include "wal/wire.h"

namespace swarm::task_wire {
namespace {

using wal::FieldReader;

constexpr std::size_t kLeastPartBytes = 1 << 20;
constexpr std::size_t kMostPartBytes = 64 << 20;
// The memory that a map entry takes in addition to its key.
constexpr std::size_t kEntryOverheadBytes = 256;

template <class M>
bool Parse(std::string_view bytes, M& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

// Calls `take` for each field. Returns false if the bytes are malformed or `take` returns false.
template <class Take>
bool ForEachField(std::string_view bytes, const Take& take) {
  FieldReader field(bytes);
  while (field.Next()) {
    if (!take(std::as_const(field))) return false;
  }
  return field.ok();
}

pb::TaskState StateIn(const FieldReader& field) {
  return static_cast<pb::TaskState>(static_cast<std::int32_t>(field.number()));
}

bool ReadVersion(std::string_view bytes, std::uint64_t& index) {
  return ForEachField(bytes, [&index](const FieldReader& field) {
    if (field.IsNumber(pb::Version::kIndexFieldNumber)) index = field.number();
    return true;
  });
}

bool ReadTime(std::string_view bytes, TaskTime& time) {
  using google::protobuf::Timestamp;
  time.present = true;
  return ForEachField(bytes, [&time](const FieldReader& field) {
    if (field.IsNumber(Timestamp::kSecondsFieldNumber)) {
      time.seconds = static_cast<std::int64_t>(field.number());
    } else if (field.IsNumber(Timestamp::kNanosFieldNumber)) {
      time.nanos = static_cast<std::int32_t>(field.number());
    }
    return true;
  });
}

bool ReadMeta(std::string_view bytes, Task& task) {
  return ForEachField(bytes, [&task](const FieldReader& field) {
    if (field.type() != FieldReader::Type::kBytes) return true;
    switch (field.field()) {
      case pb::Meta::kVersionFieldNumber:
        return ReadVersion(field.bytes(), task.version);
      case pb::Meta::kCreatedAtFieldNumber:
        return ReadTime(field.bytes(), task.created_at);
      case pb::Meta::kUpdatedAtFieldNumber:
        return ReadTime(field.bytes(), task.updated_at);
      default:
        return true;
    }
  });
}

bool ReadContainer(std::string_view bytes, TaskStatusValue& status) {
  if (status.container) return false;
  auto container = std::make_shared<TaskContainerStatus>();
  status.container = container;
  return ForEachField(bytes, [&container](const FieldReader& field) {
    if (field.IsBytes(pb::ContainerStatus::kContainerIdFieldNumber)) {
      container->container_id = field.bytes();
    } else if (field.IsNumber(pb::ContainerStatus::kPidFieldNumber)) {
      container->pid = static_cast<std::int32_t>(field.number());
    } else if (field.IsNumber(pb::ContainerStatus::kExitCodeFieldNumber)) {
      container->exit_code = static_cast<std::int32_t>(field.number());
    }
    return true;
  });
}

// Reads the fields that every task has, and keeps the other fields as bytes.
class UsualFields {
 public:
  explicit UsualFields(Task& task) : task_(task) {}

  // Returns false for input that is left to protobuf's parser: malformed bytes, unknown numeric
  // fields, and fields that occur more than once.
  bool Read(std::string_view bytes) {
    return ForEachField(bytes, [this](const FieldReader& field) {
      return field.type() == FieldReader::Type::kBytes ? TakeBytes(field) : TakeNumber(field);
    });
  }

  std::string_view spec() const { return spec_.value_or(""); }
  std::string_view service_annotations() const { return service_annotations_.value_or(""); }
  const std::optional<std::string_view>& endpoint() const { return endpoint_; }
  // An encoded task message that contains only the extra fields.
  const std::string& extras() const { return extras_; }

 private:
  static bool TakeOnce(std::string_view bytes, std::optional<std::string_view>& part) {
    return !std::exchange(part, bytes);
  }

  bool TakeNumber(const FieldReader& field) {
    if (field.IsNumber(pb::Task::kSlotFieldNumber)) {
      task_.slot = field.number();
    } else if (field.IsNumber(pb::Task::kDesiredStateFieldNumber)) {
      task_.desired_state = StateIn(field);
    } else {
      return false;
    }
    return true;
  }

  bool TakeBytes(const FieldReader& field) {
    const std::string_view bytes = field.bytes();
    switch (field.field()) {
      case pb::Task::kIdFieldNumber:
        task_.id = bytes;
        return true;
      case pb::Task::kServiceIdFieldNumber:
        task_.service_id = bytes;
        return true;
      case pb::Task::kNodeIdFieldNumber:
        task_.node_id = bytes;
        return true;
      case pb::Task::kMetaFieldNumber:
        return ReadMeta(bytes, task_);
      case pb::Task::kSpecVersionFieldNumber:
        task_.has_spec_version = true;
        return ReadVersion(bytes, task_.spec_version);
      case pb::Task::kStatusFieldNumber:
        return ForEachField(bytes,
                            [this](const FieldReader& each) { return TakeStatusField(each); });
      case pb::Task::kSpecFieldNumber:
        return TakeOnce(bytes, spec_);
      case pb::Task::kServiceAnnotationsFieldNumber:
        return TakeOnce(bytes, service_annotations_);
      case pb::Task::kEndpointFieldNumber:
        return TakeOnce(bytes, endpoint_);
      default:
        if (field.field() != pb::Task::kAnnotationsFieldNumber || !bytes.empty()) {
          FieldWriter(extras_).Encoded(static_cast<int>(field.field()), bytes);
        }
        return true;
    }
  }

  bool TakeStatusField(const FieldReader& field) {
    TaskStatusValue& status = task_.status;
    if (field.IsNumber(pb::TaskStatus::kStateFieldNumber)) status.state = StateIn(field);
    if (field.type() != FieldReader::Type::kBytes) return true;
    switch (field.field()) {
      case pb::TaskStatus::kTimestampFieldNumber:
        return ReadTime(field.bytes(), status.timestamp);
      case pb::TaskStatus::kAppliedAtFieldNumber:
        return ReadTime(field.bytes(), status.applied_at);
      case pb::TaskStatus::kContainerFieldNumber:
        return ReadContainer(field.bytes(), status);
      case pb::TaskStatus::kMessageFieldNumber:
        status.message = field.bytes();
        return true;
      case pb::TaskStatus::kErrFieldNumber:
        status.err = field.bytes();
        return true;
      case pb::TaskStatus::kAppliedByFieldNumber:
        status.applied_by = field.bytes();
        return true;
      case pb::TaskStatus::kPortStatusFieldNumber: {
        FieldWriter fields(extras_);
        fields.Nested(pb::Task::kStatusFieldNumber, [&] {
          fields.Encoded(pb::TaskStatus::kPortStatusFieldNumber, field.bytes());
        });
        return true;
      }
      default:
        return true;
    }
  }

  Task& task_;
  std::optional<std::string_view> spec_;
  std::optional<std::string_view> service_annotations_;
  std::optional<std::string_view> endpoint_;
  std::string extras_;
};

}  // namespace

template <class M>
std::shared_ptr<const M> TaskReader::PartCache<M>::Get(std::string_view bytes) {
  auto found = known_.find(bytes);
  if (found != known_.end()) {
    if (auto same = found->second.lock()) return same;
  }
  auto part = std::make_shared<M>();
  if (!Parse(bytes, *part)) return nullptr;
  if (found == known_.end()) {
    if (bytes_ > 2 * bytes_in_use_ + kLeastPartBytes) DropExpired();
    found = known_.try_emplace(std::string(bytes)).first;
    bytes_ += bytes.size() + kEntryOverheadBytes;
  }
  found->second = part;
  return part;
}

template <class M>
void TaskReader::PartCache<M>::DropExpired() {
  std::erase_if(known_, [this](const auto& entry) {
    const bool unused = entry.second.expired();
    if (unused) bytes_ -= entry.first.size() + kEntryOverheadBytes;
    return unused;
  });
  if (bytes_ > kMostPartBytes / 2) {
    known_.clear();
    bytes_ = 0;
  }
  bytes_in_use_ = bytes_;
}

TaskPtr TaskReader::Read(std::string_view bytes) {
  TaskPtr task = ReadUsual(bytes);
  return task ? task : ReadAny(bytes);
}

TaskPtr TaskReader::ReadUsual(std::string_view bytes) {
  auto task = std::make_shared<Task>();
  UsualFields fields(*task);
  if (!fields.Read(bytes)) return nullptr;
  task->spec = specs_.Get(fields.spec());
  task->service_annotations = annotations_.Get(fields.service_annotations());
  if (!task->spec || !task->service_annotations) return nullptr;
  if (const auto& endpoint = fields.endpoint()) {
    task->endpoint = endpoints_.Get(*endpoint);
    if (!task->endpoint) return nullptr;
  }
  if (fields.extras().empty()) return task;
  pb::Task extras;
  if (!Parse(fields.extras(), extras)) return nullptr;
  task->extras = TaskFromProto(extras).extras;
  return task;
}

TaskPtr TaskReader::ReadAny(std::string_view bytes) {
  pb::Task message;
  if (!Parse(bytes, message)) return nullptr;
  auto task = std::make_shared<Task>(TaskFromProto(message));
  task->spec = specs_.Get(task->spec->SerializeAsString());
  task->service_annotations = annotations_.Get(task->service_annotations->SerializeAsString());
  if (task->endpoint) task->endpoint = endpoints_.Get(task->endpoint->SerializeAsString());
  return task;
}

}  // namespace swarm::task_wire
