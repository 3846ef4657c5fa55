#include "task_wire/writer.h"

#include <cstdint>
#include <vector>

#include "task_wire/field_writer.h"

namespace swarm::task_wire {
namespace {

using google::protobuf::Timestamp;

constexpr std::size_t kMaxCacheBytes = 8 << 20;
// The memory that a map entry takes in addition to the part's bytes.
constexpr std::size_t kBytesOfAnEntry = 256;

void WriteVersion(FieldWriter& fields, int field, std::uint64_t index) {
  fields.Nested(field, [&] { fields.Number(pb::Version::kIndexFieldNumber, index); });
}

void WriteTime(FieldWriter& fields, int field, const TaskTime& time) {
  if (!time.present) return;
  fields.Nested(field, [&] {
    fields.Signed(Timestamp::kSecondsFieldNumber, time.seconds);
    fields.Signed(Timestamp::kNanosFieldNumber, time.nanos);
  });
}

template <class M>
void WriteEach(FieldWriter& fields, int field, const std::vector<M>& messages) {
  for (const M& message : messages) fields.Message(field, message);
}

void WriteMeta(FieldWriter& fields, const Task& task) {
  WriteVersion(fields, pb::Meta::kVersionFieldNumber, task.version);
  WriteTime(fields, pb::Meta::kCreatedAtFieldNumber, task.created_at);
  WriteTime(fields, pb::Meta::kUpdatedAtFieldNumber, task.updated_at);
}

void WriteStatus(FieldWriter& fields, const Task& task) {
  const TaskStatusValue& status = task.status;
  WriteTime(fields, pb::TaskStatus::kTimestampFieldNumber, status.timestamp);
  fields.Signed(pb::TaskStatus::kStateFieldNumber, status.state);
  fields.Text(pb::TaskStatus::kMessageFieldNumber, status.message);
  fields.Text(pb::TaskStatus::kErrFieldNumber, status.err);
  if (status.container) {
    fields.Nested(pb::TaskStatus::kContainerFieldNumber, [&] {
      const TaskContainerStatus& container = *status.container;
      fields.Text(pb::ContainerStatus::kContainerIdFieldNumber, container.container_id);
      fields.Signed(pb::ContainerStatus::kPidFieldNumber, container.pid);
      fields.Signed(pb::ContainerStatus::kExitCodeFieldNumber, container.exit_code);
    });
  }
  if (task.extras && task.extras->has_port_status) {
    fields.Message(pb::TaskStatus::kPortStatusFieldNumber, task.extras->port_status);
  }
  fields.Text(pb::TaskStatus::kAppliedByFieldNumber, status.applied_by);
  WriteTime(fields, pb::TaskStatus::kAppliedAtFieldNumber, status.applied_at);
}

void WriteLastExtras(FieldWriter& fields, const TaskExtras& extras) {
  WriteEach(fields, pb::Task::kAssignedGenericResourcesFieldNumber,
            extras.assigned_generic_resources);
  if (extras.has_job_iteration) {
    WriteVersion(fields, pb::Task::kJobIterationFieldNumber, extras.job_iteration);
  }
  WriteEach(fields, pb::Task::kVolumesFieldNumber, extras.volumes);
}

}  // namespace

// Each type of part always has the same field number, so the part's address suffices as a key.
template <class M>
void TaskWriter::AppendShared(int field, const std::shared_ptr<const M>& part, std::string& out) {
  if (!part) return FieldWriter(out).Encoded(field, "");
  if (cache_bytes_ > kMaxCacheBytes) {
    cache_.clear();
    cache_bytes_ = 0;
  }
  CachedPart& known = cache_[part.get()];
  if (known.part.expired()) {
    known.part = part;
    known.bytes.clear();
    FieldWriter(known.bytes).Message(field, *part);
    cache_bytes_ += known.bytes.size() + kBytesOfAnEntry;
  }
  out += known.bytes;
}

// Writes the fields in the order of their numbers.
void TaskWriter::Append(int field, const Task& task, std::string& out) {
  FieldWriter fields(out);
  const TaskExtras* extras = task.extras.get();
  fields.Nested(field, [&] {
    fields.Text(pb::Task::kIdFieldNumber, task.id);
    fields.Nested(pb::Task::kMetaFieldNumber, [&] { WriteMeta(fields, task); });
    AppendShared(pb::Task::kSpecFieldNumber, task.spec, out);
    fields.Text(pb::Task::kServiceIdFieldNumber, task.service_id);
    fields.Number(pb::Task::kSlotFieldNumber, task.slot);
    fields.Text(pb::Task::kNodeIdFieldNumber, task.node_id);
    if (extras != nullptr) {
      fields.Message(pb::Task::kAnnotationsFieldNumber, extras->annotations);
    } else {
      fields.Encoded(pb::Task::kAnnotationsFieldNumber, "");  // SwarmKit always writes this field
    }
    AppendShared(pb::Task::kServiceAnnotationsFieldNumber, task.service_annotations, out);
    fields.Nested(pb::Task::kStatusFieldNumber, [&] { WriteStatus(fields, task); });
    fields.Signed(pb::Task::kDesiredStateFieldNumber, task.desired_state);
    if (extras != nullptr) WriteEach(fields, pb::Task::kNetworksFieldNumber, extras->networks);
    if (task.endpoint) AppendShared(pb::Task::kEndpointFieldNumber, task.endpoint, out);
    if (extras != nullptr && extras->log_driver) {
      fields.Message(pb::Task::kLogDriverFieldNumber, *extras->log_driver);
    }
    if (task.has_spec_version) {
      WriteVersion(fields, pb::Task::kSpecVersionFieldNumber, task.spec_version);
    }
    if (extras == nullptr) return;
    WriteLastExtras(fields, *extras);
    out += extras->unknown_fields;
  });
}

}  // namespace swarm::task_wire
