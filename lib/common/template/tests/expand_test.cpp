#include "template/expand.h"

#include <gtest/gtest.h>

namespace swarm::templates {
namespace {

Context Sample() {
  Context c;
  c.service = {"svc1", "web", {{"tier", "front"}, {"a.b", "dotted"}, {"zone", "z1"}}};
  c.node = {"node1", "host1", "x86_64", "linux"};
  c.task = {"task1", "web.3.task1", "3"};
  return c;
}

std::string Repeated(int count, std::string_view text) {
  std::string out;
  for (int i = 0; i < count; ++i) out += text;
  return out;
}

TEST(ExpandTest, BoundsWork) {
  const std::string texts[] = {
      Repeated(30, "{{range $.Service.Labels}}") + "x" + Repeated(30, "{{end}}"),
      "{{range 9223372036854775807}}{{end}}",
      "{{$a := \"0123456789abcdef\"}}" + Repeated(60, "{{$a = print $a $a}}"),
      "{{$a := printf \"%900000d\" 1}}{{range 99999}}{{$b := eq $a $a}}{{end}}",
      "{{printf \"%999999d%999999d\" 1 2}}",
      "{{range 99}}{{printf \"%99999d\" 1}}{{end}}",
      "{{$t := printf \"%99999s{{1}}\" \"\"}}{{range 9999}}{{$x := $.Expand $t}}{{end}}",
      "{{range 400}}" + Repeated(1000, "{{$a := 1}}") + "{{$}}{{end}}",
  };
  for (const std::string& text : texts) {
    const auto got = Expand(text, Sample());
    ASSERT_FALSE(got.ok()) << text.substr(0, 100);
    EXPECT_EQ(got.status().code(), Code::kResourceExhausted) << got.status();
    EXPECT_LT(got.status().message().size(), 5000u);
  }
}

TEST(ExpandTest, BoundsNesting) {
  Context context = Sample();
  context.service.name = "{{.Expand .Service.Name}}";
  const std::string texts[] = {
      "{{" + std::string(100000, '('),
      Repeated(10000, "{{if true}}"),
      Repeated(10000, "{{block \"x\" .}}"),
      "{{define \"x\"}}{{template \"x\"}}{{end}}{{template \"x\"}}",
      "{{.Expand .Service.Name}}",
  };
  for (const std::string& text : texts) {
    EXPECT_EQ(Expand(text, context).status().code(), Code::kInvalidArgument) << text.substr(0, 100);
  }
}

// What is long but does little is no reason to refuse it.
TEST(ExpandTest, ExpandsLongTexts) {
  constexpr int kCount = 50000;
  EXPECT_EQ(*Expand(Repeated(kCount, "{{.Task.Slot}}"), Sample()), std::string(kCount, '3'));
  const std::string chain =
      "{{if eq 1 2}}" + Repeated(5000, "{{else if eq 1 2}}a") + "{{else}}b{{end}}";
  EXPECT_EQ(*Expand(chain, Sample()), "b");
}

TEST(ExpandTest, FieldsOfOneContainerShareTheBound) {
  pb::ContainerSpec spec;
  for (int i = 0; i < 100000; ++i) spec.add_env("A={{range 90000}}{{end}}");
  EXPECT_EQ(ExpandContainer(Sample(), &spec).code(), Code::kResourceExhausted);
}

// JSON cannot carry these, so they are not among the results of Go.
TEST(ExpandTest, KeepsOrReplacesBytesThatAreNoText) {
  EXPECT_EQ(*Expand("\xff{{`\xff`}}", Sample()), "\xff\xff");
  EXPECT_EQ(*Expand("{{\"\xff\"}}", Sample()), "\xef\xbf\xbd");
  EXPECT_EQ(*Expand("{{\"\\xff\"}}", Sample()), "\xff");
}

TEST(ExpandTest, PayloadFunctionsAskTheirLookup) {
  Context c = Sample();
  c.secret = [](std::string_view name) -> Result<std::string> {
    if (name == "key") return std::string("s3cret");
    return Status(Code::kNotFound, "secret target " + std::string(name) + " not found");
  };
  c.env = [](std::string_view) { return Result<std::string>(std::string("E")); };
  EXPECT_EQ(*Expand("{{secret \"key\"}}{{env \"x\"}}", c), "s3cretE");
  EXPECT_NE(Expand("{{secret \"no\"}}", c).status().message().find("secret target no not found"),
            std::string::npos);
}

TEST(ExpandTest, ContainerFieldsAreExpandedAndNothingElse) {
  pb::ContainerSpec spec;
  spec.add_env("A={{.Task.Slot}}={{.Task.Slot}}");
  spec.add_env("{{.Task.Slot}}");
  spec.set_hostname("{{.Service.Name}}-{{.Task.Slot}}");
  spec.set_image("{{.Task.Slot}}");
  auto* mount = spec.add_mounts();
  mount->set_source("vol-{{.Task.Slot}}");
  mount->set_target("/{{.Service.Name}}");
  (*mount->mutable_volume_options()->mutable_labels())["l{{"] = "{{.Task.ID}}";
  (*mount->mutable_volume_options()->mutable_driver_config()->mutable_options())["o"] =
      "{{.Node.Hostname}}";
  ASSERT_TRUE(ExpandContainer(Sample(), &spec).ok());
  EXPECT_EQ(spec.env(0), "A=3=3");
  EXPECT_EQ(spec.env(1), "{{.Task.Slot}}");
  EXPECT_EQ(spec.hostname(), "web-3");
  EXPECT_EQ(spec.image(), "{{.Task.Slot}}");
  EXPECT_EQ(mount->source(), "vol-3");
  EXPECT_EQ(mount->target(), "/web");
  EXPECT_EQ(mount->volume_options().labels().at("l{{"), "task1");
  EXPECT_EQ(mount->volume_options().driver_config().options().at("o"), "host1");
}

TEST(ExpandTest, ContainerErrorsSayWhichField) {
  pb::ContainerSpec spec;
  spec.add_env("A={{.X}}");
  EXPECT_EQ(ExpandContainer(Sample(), &spec).message(),
            "expanding env failed: expanding env \"A={{.X}}\": template: expansion:1:2: executing "
            "\"expansion\" at <.X>: can't evaluate field X in type *template.Context");
  spec.Clear();
  spec.set_hostname("{{.X}}");
  EXPECT_EQ(ExpandContainer(Sample(), &spec).message().rfind("expanding hostname failed: ", 0), 0u);
  spec.Clear();
  spec.add_mounts()->set_target("{{.X}}");
  EXPECT_EQ(ExpandContainer(Sample(), &spec)
                .message()
                .rfind("expanding mounts failed: expanding mount target \"{{.X}}\": ", 0),
            0u);
}

TEST(ExpandTest, SlotlessTasksUseTheNodeAsSlot) {
  pb::Task task;
  task.set_id("t");
  task.set_node_id("n");
  task.mutable_service_annotations()->set_name("g");
  Context c = ContextOf(task, nullptr);
  EXPECT_EQ(c.task.slot, "n");
  EXPECT_EQ(c.task.name, "g.n.t");
  task.set_slot(4);
  task.mutable_annotations()->set_name("own");
  EXPECT_EQ(ContextOf(task, nullptr).task.slot, "4");
  EXPECT_EQ(ContextOf(task, nullptr).task.name, "own");
}

}  // namespace
}  // namespace swarm::templates
