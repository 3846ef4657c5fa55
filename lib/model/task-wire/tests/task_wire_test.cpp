// The writer and the reader agree with protobuf's own code.
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "task_wire/field_writer.h"
#include "task_wire/reader.h"
#include "task_wire/writer.h"

namespace swarm::task_wire {
namespace {

pb::Task FromText(const std::string& text) {
  pb::Task task;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &task)) << text;
  return task;
}

pb::Task FullTask() {
  const std::string long_text(300, 'x');
  return FromText(
      "id: 't' service_id: 's' node_id: 'n' slot: 300 desired_state: RUNNING "
      "meta { version { index: 7 } created_at { seconds: -5 nanos: 1 } updated_at {} } "
      "spec_version { index: 3 } spec { container { image: '" +
      long_text +
      "' } } service_annotations { name: 'web' labels { key: 'b' value: '1' } "
      "labels { key: 'a' value: '2' } labels { key: 'c' value: '3' } } "
      "status { state: FAILED timestamp { seconds: 9 } message: 'm' err: '" +
      long_text +
      "' applied_by: 'manager' applied_at { nanos: 5 } "
      "container { container_id: 'c' pid: -1 exit_code: 137 } "
      "port_status { ports { target_port: 80 } } } "
      "endpoint { virtual_ips { addr: '10.0.0.2/24' } } annotations { name: 'own' } "
      "networks { network { id: 'net' } addresses: '10.0.0.3' } "
      "log_driver { name: 'json' } job_iteration { index: 4 } volumes { id: 'v' } "
      "assigned_generic_resources { discrete_resource_spec { kind: 'gpu' value: 2 } }");
}

std::vector<pb::Task> Samples() {
  std::vector<pb::Task> samples = {{},
                                   FromText("id: 'plain' slot: 1 endpoint {} spec_version {}"),
                                   FullTask(),
                                   FullTask(),
                                   FullTask()};
  pb::Task::GetReflection()->MutableUnknownFields(&samples[3])->AddVarint(99, 5);
  pb::Task::GetReflection()->MutableUnknownFields(&samples[4])->AddLengthDelimited(98, "new");
  return samples;
}

std::string ByProtobuf(const Task& task) {
  std::string bytes;
  FieldWriter(bytes).Message(1, TaskToProto(task));
  return bytes;
}

std::string ByWriter(TaskWriter& writer, const Task& task) {
  std::string bytes;
  writer.Append(1, task, bytes);
  return bytes;
}

// A new field needs code in the writer and the reader, and a value in FullTask.
TEST(TaskWireTest, TheFullSampleHasEveryField) {
  const pb::Task task = FullTask();
  for (const google::protobuf::Message* message : std::vector<const google::protobuf::Message*>{
           &task, &task.meta(), &task.status(), &task.status().container()}) {
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    message->GetReflection()->ListFields(*message, &fields);
    EXPECT_EQ(std::ssize(fields), message->GetDescriptor()->field_count());
  }
}

TEST(TaskWireTest, WritesTheBytesOfProtobuf) {
  TaskWriter writer;
  EXPECT_EQ(ByWriter(writer, Task()), ByProtobuf(Task()));
  for (const pb::Task& sample : Samples()) {
    const Task task = TaskFromProto(sample);
    EXPECT_EQ(ByWriter(writer, task), ByProtobuf(task));
    EXPECT_EQ(ByWriter(writer, task), ByProtobuf(task)) << "the second write uses the cached parts";
  }
}

TEST(TaskWireTest, ANewSpecAtAReusedAddressIsNotTakenFromTheCache) {
  TaskWriter writer;
  pb::TaskSpec place;
  for (const char* image : {"old", "new"}) {
    place.mutable_container()->set_image(image);
    Task task;
    task.spec = {&place, [](const pb::TaskSpec*) {}};
    EXPECT_EQ(ByWriter(writer, task), ByProtobuf(task));
  }
}

TEST(TaskWireTest, ReadsWhatProtobufReads) {
  TaskReader reader;
  for (const pb::Task& first : Samples()) {
    for (const pb::Task& second : Samples()) {
      // Protobuf merges fields that come twice.
      const std::string bytes = first.SerializeAsString() + second.SerializeAsString();
      pb::Task merged;
      ASSERT_TRUE(merged.ParseFromString(bytes));
      const TaskPtr task = reader.Read(bytes);
      ASSERT_TRUE(task);
      EXPECT_EQ(ByProtobuf(*task), ByProtobuf(TaskFromProto(merged)));
    }
  }
}

TEST(TaskWireTest, RefusesWhatProtobufRefuses) {
  TaskReader reader;
  const std::string whole = FullTask().SerializeAsString();
  for (std::size_t at = 0; at < whole.size(); ++at) {
    std::string changed = whole;
    changed[at] = '\x7f';
    for (const std::string& bytes : {whole.substr(0, at), changed}) {
      EXPECT_EQ(reader.Read(bytes) != nullptr, pb::Task().ParseFromString(bytes)) << at;
    }
  }
}

TEST(TaskWireTest, TasksOfManyServicesShareTheirParts) {
  TaskReader reader;
  const auto read = [&reader](int service) {
    pb::Task task;
    task.mutable_spec()->mutable_container()->set_image(std::to_string(service));
    return reader.Read(task.SerializeAsString());
  };
  constexpr int kServices = 20'000;
  std::vector<TaskPtr> first;
  first.reserve(kServices);
  for (int i = 0; i < kServices; ++i) first.push_back(read(i));
  int service = 0;
  for (const TaskPtr& task : first) ASSERT_EQ(read(service++)->spec, task->spec);
}

}  // namespace
}  // namespace swarm::task_wire
