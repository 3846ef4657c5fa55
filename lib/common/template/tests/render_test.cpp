// Templates for output: any data, and Docker's functions.
#include "template/render.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace swarm::templates {
namespace {

const nlohmann::json kTask = {
    {"ID", "4ekd5x"},
    {"node_id", "n1"},
    {"slot", 3},
    {"ready", true},
    {"load", 0.5},
    {"nothing", nullptr},
    {"spec", {{"args", {"sleep", "60"}}, {"env", nlohmann::json::array()}, {"image", "alpine"}}}};

std::string Rendered(const std::string& text) {
  const auto out = Render(text, kTask);
  return out.ok() ? *out : out.status().message();
}

TEST(RenderTest, ShowsFieldsOfAnyKind) {
  EXPECT_EQ(Rendered("{{.ID}} {{.slot}} {{.ready}} {{.load}} {{.nothing}}"),
            "4ekd5x 3 true 0.5 <no value>");
  EXPECT_EQ(Rendered("{{.spec.image}} {{.Spec.Image}} {{.NodeID}}"), "alpine alpine n1");
  EXPECT_EQ(Rendered("{{.spec.args}}"), "[sleep 60]");
  EXPECT_EQ(Rendered("no template"), "no template");
}

TEST(RenderTest, WalksThroughLists) {
  EXPECT_EQ(Rendered("{{range $i, $a := .spec.args}}{{$i}}={{$a}};{{end}}"), "0=sleep;1=60;");
  EXPECT_EQ(Rendered("{{range .spec.env}}x{{else}}none{{end}}"), "none");
  EXPECT_EQ(Rendered("{{index .spec.args 1}} {{len .spec.args}}"), "60 2");
  EXPECT_EQ(Rendered("{{if .spec.env}}some{{end}}"), "");
  EXPECT_NE(Rendered("{{index .spec.args 2}}").find("out of range"), std::string::npos);
}

TEST(RenderTest, HasDockersFunctions) {
  EXPECT_EQ(Rendered("{{upper .ID}} {{title .spec.image}} {{lower \"AB\"}}"), "4EKD5X Alpine ab");
  EXPECT_EQ(Rendered("{{join .spec.args \"+\"}} {{truncate .ID 3}}{{pad .ID 1 1}}|"),
            "sleep+60 4ek 4ekd5x |");
  EXPECT_EQ(Rendered("{{range split \"a-b\" \"-\"}}<{{.}}>{{end}}"), "<a><b>");
  EXPECT_EQ(Rendered("{{json .spec}}"), R"({"args":["sleep","60"],"env":[],"image":"alpine"})");
  EXPECT_EQ(Rendered("{{json .slot}}{{json .nothing}}{{json .load}}"), "3null0.5");
}

TEST(RenderTest, SaysWhatIsWrong) {
  EXPECT_NE(Rendered("{{.Nome}}").find("map has no entry for key \"Nome\""), std::string::npos);
  EXPECT_NE(Rendered("{{.ID").find("unclosed action"), std::string::npos);
  EXPECT_NE(Rendered("{{secret \"x\"}}").find("function \"secret\" not defined"),
            std::string::npos);
}

}  // namespace
}  // namespace swarm::templates
