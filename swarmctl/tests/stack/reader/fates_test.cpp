// Every key of the Compose specification is applied, refused or harmless.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "compose/schema.h"
#include "reader_fixture.h"

namespace swarm::ctl::compose {
namespace {

std::filesystem::path InSourceTree(const std::string& path) {
  const char* source = std::getenv("SWARM_SOURCE_DIR");
  return std::filesystem::path(source != nullptr ? source : ".") / path;
}

std::string TextOfFile(const std::filesystem::path& path) {
  return (std::ostringstream() << std::ifstream(path).rdbuf()).str();
}

// Returns the code that acts on keys. Some of it takes a key's name from an option's declaration.
std::string CodeBesidesSchema() {
  std::string out = TextOfFile(InSourceTree("lib/model/service/include/model/option_list.inc"));
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(InSourceTree("swarmctl/src"))) {
    if (file.is_regular_file() && file.path().filename() != "schema.cpp") out += TextOfFile(file);
  }
  return out;
}

// Returns the key at this path, or the key above it that decides its fate, or null.
const Schema* DecidingKey(const std::string& path) {
  const Schema* key = &FileSchema();
  for (const std::string& name : base::Split(path, '.')) {
    // The reader turns `external: {name: NAME}` into the keys `external` and `name`.
    if (key->fate != Fate::kApplied || key->name == "external") break;
    key = key->Find(name);
    if (key == nullptr) break;
  }
  return key;
}

// A new row of the schema counts as applied, so this also checks that some code names the key.
TEST(SchemaTest, EveryKeyOfTheSpecificationIsAppliedRefusedOrHarmless) {
  const std::string code = CodeBesidesSchema();
  std::ifstream list(InSourceTree("swarmctl/tests/stack/reader/specification_keys.txt"));
  int count = 0;
  for (std::string path; std::getline(list, path);) {
    if (path.starts_with('#')) continue;
    ++count;
    const Schema* key = DecidingKey(path);
    if (key == nullptr) {
      ADD_FAILURE() << path << " is not in compose/schema.cpp";
    } else if (key->fate == Fate::kApplied) {
      EXPECT_TRUE(code.contains("\"" + std::string(key->name) + "\"")) << "nothing reads " << path;
    } else if (key->fate == Fate::kRefused) {
      EXPECT_NE(key->reason, "") << path;
    }
  }
  EXPECT_GT(count, 350);
}

TEST_F(ReaderTest, ARefusedKeyFailsUnlessItAsksForNothing) {
  EXPECT_THAT(Web({"cgroup_parent: mine"}),
              HasSubstr("/p/1.yaml:2:1: services.web.cgroup_parent cannot work in a swarm: "));
  EXPECT_THAT(Web({"oom_kill_disable: yes"}), HasSubstr("use oom_score_adj"));
  EXPECT_THAT(Read({"jobs: {nightly: {image: i}}"}), HasSubstr("jobs cannot work"));
  EXPECT_THAT(Web({"oom_kill_disable: no, cgroup_parent: '', storage_opt: {}, attach: false, "
                   "x-develop: {watch: []}"}),
              testing::Not(HasSubstr("cannot work")));
  EXPECT_THAT(project_.warnings, testing::IsEmpty());
}

void CollectFates(const Schema& schema, const std::string& prefix,
                  std::map<std::string, Fate>* fates) {
  for (const Schema& key : schema.keys) {
    const std::string name = prefix + std::string(key.name);
    if (key.fate != Fate::kApplied) fates->emplace(name, key.fate);
    // The keys of a `pre_start` step have the fates of a service's keys.
    if (key.fate == Fate::kApplied && key.only.empty()) CollectFates(key, name + ".", fates);
  }
}

TEST(SchemaTest, TheManualListsIgnoredAndRefusedKeys) {
  const std::map<std::string, Fate> headings = {{"### Keys that are ignored", Fate::kHarmless},
                                                {"### Keys that are refused", Fate::kRefused}};
  std::map<std::string, Fate> listed;
  std::ifstream manual(InSourceTree("docs/reference/compose.md"));
  auto section = headings.end();
  for (std::string line; std::getline(manual, line);) {
    if (line.starts_with('#')) section = headings.find(line);
    if (section == headings.end() || !line.starts_with("| ")) continue;
    const auto cells = base::Split(line, '|');
    const auto under = base::Split(cells.at(1), '`');
    const auto names = base::Split(cells.at(2), '`');
    for (std::size_t i = 1; i < names.size(); i += 2) {
      listed.emplace((under.size() > 1 ? under[1] + "." : "") + names[i], section->second);
    }
  }
  std::map<std::string, Fate> fates;
  CollectFates(FileSchema(), "", &fates);
  EXPECT_THAT(listed, testing::ContainerEq(fates));
}

}  // namespace
}  // namespace swarm::ctl::compose
