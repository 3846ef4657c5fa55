// The dependency rule: core includes no plugin; a plugin includes only the public headers, the
// protocol, libraries and its own sources, so that it could live outside this repository.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "source_tree.h"
#include "text_searches.h"

namespace swarm::layering {
namespace {

using testing::IsEmpty;

class LayeringTest : public testing::Test {
 protected:
  static bool InTests(const std::string& file) { return file.find("/tests/") != std::string::npos; }
  static std::string Name(const Include& include) {
    return include.file + ":" + std::to_string(include.line) + " includes " + include.target;
  }
  // Whether the include is of a file in one of the folders.
  bool Within(const Include& include, const std::vector<std::string>& folders) const {
    return std::any_of(folders.begin(), folders.end(), [&](const std::string& folder) {
      return tree_.Exists(folder + "/" + include.target);
    });
  }
  static std::string FolderOf(const Include& include) {
    return std::filesystem::path(include.file).parent_path();
  }
  std::vector<std::string> Below(const std::string& folder, const std::string& inside) const {
    std::vector<std::string> out;
    for (const std::string& name : tree_.Folders(folder)) {
      // Libraries lie in groups.
      const auto more = folder == "lib" ? Below("lib/" + name, inside)
                                        : std::vector{folder + "/" + name + inside};
      out.insert(out.end(), more.begin(), more.end());
    }
    return out;
  }
  // Folders with files that nobody but their owner includes, apart from `own`.
  std::vector<std::string> Foreign(const std::string& own) const {
    std::vector<std::string> out = {"core/src", "swarmd/src", "swarmctl/src"};
    for (const char* parent : {"plugins", "lib"}) {
      for (const std::string& folder : Below(parent, "")) {
        if (folder == own) continue;
        out.push_back(folder + "/src");
        out.push_back(folder);
        // A library with one user lies in that user's folder.
        for (std::string& inner : Below(folder, "/include")) out.push_back(std::move(inner));
      }
    }
    return out;
  }
  // Includes of `owner`'s files, tests aside, that reach what is not theirs.
  std::vector<std::string> Trespasses(const std::string& owner) const {
    std::vector<std::string> out;
    const std::vector<std::string> foreign = Foreign(owner);
    std::vector<std::string> own = Below(owner, "/include");
    own.insert(own.end(), {owner, owner + "/src", owner + "/include"});
    for (const std::string& file : tree_.Sources(owner)) {
      if (InTests(file)) continue;
      for (const Include& include : tree_.Includes(file)) {
        if (Within(include, own) || Within(include, {FolderOf(include)})) continue;
        if (Within(include, foreign) || include.target.find("..") != std::string::npos)
          out.push_back(Name(include));
      }
    }
    return out;
  }

  // Returns the plugins, libraries and programs whose product code includes a header that begins
  // with one of the prefixes.
  std::set<std::string> UsersOf(const std::vector<std::string>& prefixes) const {
    std::vector<std::string> owners = {"client", "swarmd", "swarmctl"};
    owners.append_range(Below("lib", ""));
    owners.append_range(Below("plugins", ""));
    std::set<std::string> users;
    for (const std::string& owner : owners) {
      for (const std::string& file : tree_.Sources(owner)) {
        if (InTests(file)) continue;
        for (const Include& include : tree_.Includes(file)) {
          const auto matches = [&](const std::string& one) {
            return include.target.starts_with(one);
          };
          if (std::ranges::any_of(prefixes, matches)) users.insert(owner);
        }
      }
    }
    return users;
  }

  const SourceTree tree_;
};

TEST_F(LayeringTest, TreeIsTheOneMeant) {
  EXPECT_TRUE(tree_.Exists("core/include/swarm/plugin.h"));
  EXPECT_GT(tree_.Sources("core").size(), 20u);
  EXPECT_GT(tree_.Folders("plugins").size(), 3u);
}

TEST_F(LayeringTest, CoreIncludesNoPluginAndNoLibrary) {
  std::vector<std::string> wrong;
  std::vector<std::string> foreign = {"sdk", "sdk/kit/include"};
  for (const char* inside : {"", "/src", "/include"}) {
    for (const char* parent : {"plugins", "lib"}) {
      for (std::string& folder : Below(parent, inside)) foreign.push_back(std::move(folder));
    }
  }
  for (const std::string& file : tree_.Sources("core")) {
    for (const Include& include : tree_.Includes(file)) {
      const bool own =
          Within(include, {"core/include", "core/src", "core/basics/include", FolderOf(include)});
      if (!own && Within(include, foreign)) wrong.push_back(Name(include));
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST_F(LayeringTest, PublicHeadersIncludeOnlyPublicHeadersAndTheProtocol) {
  std::vector<std::string> wrong;
  for (const std::string& file : tree_.Sources("core/include")) {
    for (const Include& include : tree_.Includes(file)) {
      const std::string& target = include.target;
      const bool standard = target.find('/') == std::string::npos && !target.ends_with(".h");
      const bool ours = target == "swarm/fingerprint.h" || Within(include, {"core/include"});
      const bool allowed = standard || ours || target.starts_with("swarmkit/") ||
                           target.starts_with("etcd/") || target.starts_with("google/protobuf/") ||
                           target.starts_with("absl/") || target == "boost/version.hpp";
      if (!allowed) wrong.push_back(Name(include));
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST_F(LayeringTest, PluginsIncludeNeitherTheCoreNorEachOther) {
  std::vector<std::string> wrong;
  for (const std::string& plugin : Below("plugins", "")) {
    for (std::string& line : Trespasses(plugin)) wrong.push_back(std::move(line));
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST_F(LayeringTest, LibrariesIncludeNeitherTheCoreNorPlugins) {
  std::vector<std::string> wrong;
  for (const std::string& library : Below("lib", "")) {
    for (std::string& line : Trespasses(library)) wrong.push_back(std::move(line));
  }
  EXPECT_THAT(wrong, IsEmpty());
}

// swarmctl and the commands of plugins both build on client/, and do not know each other.
TEST_F(LayeringTest, CommandsShareOnlyTheClientLibrary) {
  std::vector<std::string> wrong;
  const auto forbid = [&](const std::string& folder, const std::vector<std::string>& foreign) {
    for (const std::string& file : tree_.Sources(folder)) {
      for (const Include& include : tree_.Includes(file)) {
        if (Within(include, {FolderOf(include), folder})) continue;
        if (Within(include, foreign) || include.target.find("..") != std::string::npos)
          wrong.push_back(Name(include));
      }
    }
  };
  std::vector<std::string> plugins = {"."};  // a path from the root would reach any folder
  for (const char* inside : {"", "/cli", "/src"}) {
    for (std::string& folder : Below("plugins", inside)) plugins.push_back(std::move(folder));
  }
  forbid("swarmctl/src", plugins);
  std::vector<std::string> both = plugins;
  both.emplace_back("swarmctl/src");
  forbid("client", both);
  for (const std::string& commands : Below("plugins", "/cli")) forbid(commands, both);
  EXPECT_THAT(wrong, IsEmpty());
}

// Code with one user belongs into that user's folder. Tests do not count.
TEST_F(LayeringTest, EveryLibraryHasTwoUsers) {
  std::vector<std::string> owners = {"client", "core", "swarmd", "swarmctl"};
  for (const char* parent : {"lib", "plugins"}) {
    for (std::string& folder : Below(parent, "")) owners.push_back(std::move(folder));
  }
  std::map<std::string, std::set<std::string>> included;
  for (const std::string& owner : owners) {
    for (const std::string& file : tree_.Sources(owner)) {
      if (InTests(file)) continue;
      for (const Include& include : tree_.Includes(file)) included[include.target].insert(owner);
    }
  }
  for (const std::string& library : Below("lib", "")) {
    const std::string headers = library + "/include";
    std::set<std::string> users;
    for (const std::string& header : tree_.Sources(headers)) {
      users.merge(included[header.substr(headers.size() + 1)]);
    }
    users.erase(library);
    EXPECT_GE(users.size(), 2U) << library << " is used by " << testing::PrintToString(users);
  }
}

// Any other plugin asks through the role data-catalog/1 (service_data/catalog.h).
TEST_F(LayeringTest, OnlyTheListedFoldersKnowLocalVolumes) {
  EXPECT_THAT(UsersOf({"volumes/", "swarmd/v1/local_volumes", "swarmd/v1/node_volumes"}),
              testing::UnorderedElementsAre(
                  "plugins/local-volumes", "lib/node/volumes",
                  // These keep the volumes' files on the nodes.
                  "plugins/agent", "lib/node/supervisor", "plugins/executor-docker",
                  "plugins/executor-external", "plugins/executor-oci",
                  // These authorise and record the calls about volumes.
                  "plugins/access", "plugins/audit",
                  // This migrates stored services, and records who may go on sharing data.
                  "plugins/ca",
                  // These make such calls.
                  "plugins/backup", "plugins/dockerapi", "plugins/usage", "plugins/webview",
                  "swarmctl", "client"));
}

TEST_F(LayeringTest, OnlyTheListedFoldersKnowDomains) {
  EXPECT_THAT(
      UsersOf({"domains/", "swarmd/v1/gateway"}),
      testing::UnorderedElementsAre(
          "plugins/gateway", "lib/model/domains",
          // A domain needs a port of the routing mesh, and a node that can serve it.
          "plugins/allocator", "lib/model/constraint", "lib/model/spec", "lib/model/rollout",
          // A domain belongs to a stack.
          "plugins/access",
          // These show domains to users.
          "plugins/webview", "swarmctl"));
}

TEST_F(LayeringTest, OnlyTheHttpLibraryKnowsBeastAndCurl) {
  std::vector<std::string> wrong;
  for (const char* folder : {"client", "core", "lib", "plugins", "swarmd", "swarmctl"}) {
    for (const std::string& file : tree_.Sources(folder)) {
      if (file.starts_with("lib/protocols/http/") || InTests(file)) continue;
      for (const Include& include : tree_.Includes(file)) {
        if (include.target.starts_with("boost/beast") || include.target.starts_with("curl/"))
          wrong.push_back(Name(include));
      }
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST_F(LayeringTest, OnlyTheRpcLayerKnowsGrpc) {
  std::vector<std::string> wrong;
  for (const char* folder : {"client", "core", "lib", "plugins", "sdk"}) {
    for (const std::string& file : tree_.Sources(folder)) {
      if (file.starts_with("core/src/rpc/") || file.starts_with("core/src/tls/") || InTests(file))
        continue;
      for (const Include& include : tree_.Includes(file)) {
        if (include.target.starts_with("grpc")) wrong.push_back(Name(include));
      }
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

// Time, threads and chance come through swarm/runtime.h, or a simulation could not replay them.
TEST_F(LayeringTest, PluginsHaveNoThreadsClocksOrDiceOfTheirOwn) {
  constexpr const char* kForbidden[] = {
      "std::thread",       "std::jthread",      "std::this_thread", "std::random_device",
      "system_clock::now", "steady_clock::now", "std::mt19937",     "std::async("};
  std::vector<std::string> wrong;
  for (const char* folder :
       {"lib", "plugins", "sdk/kit", "core/basics", "core/src/simulation", "core/src/host"}) {
    for (const std::string& file : tree_.Sources(folder)) {
      // These join their thread at once: they need a table of descriptors or a network namespace,
      // not concurrency.
      if (InTests(file) || file.find("/cli/") != std::string::npos ||
          file == "plugins/network-overlay/links/src/nft.cpp" ||
          file == "lib/node/task-io/src/port.cpp")
        continue;
      // These belong to helper programs, which have no runtime.
      if (file == "lib/node/volumes/program/freezer.cpp" ||
          file == "lib/node/volumes/program/probe.cpp" ||
          file == "plugins/backup/program/view.cpp" ||
          file == "plugins/gateway/src/start_files.cpp")
        continue;
      // These wait for restic or an authority, on a blocking loop of the runtime. No simulation has
      // those.
      if (file == "plugins/backup/src/job.cpp" || file == "plugins/gateway/src/acme_session.cpp")
        continue;
      for (const std::string& line : tree_.Lines(file)) {
        const std::string code = line.substr(0, line.find("//"));
        for (const char* word : kForbidden) {
          if (code.find(word) != std::string::npos) wrong.push_back(file + " uses " + word);
        }
      }
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

// Rewording a message must not change behaviour. Ask for Status::cause(), a warning's kind, or a
// condition of lib/model/conditions.
TEST_F(LayeringTest, OnlyTheListedFilesSearchTheTextsOfErrors) {
  const std::map<std::string, std::string> allowed = {
      {"core/basics/src/foreign_texts.cpp", "SwarmKit, gRPC, Docker and older releases"},
      {"lib/model/conditions/src/statuses.cpp", "the markers in statuses of tasks"},
      // Each of the rest is the one adapter of an outside program or library.
      {"lib/common/tar/src/reader.cpp", "libarchive"},
      {"lib/model/spec/src/logins.cpp", "Docker's credential helpers"},
      {"lib/node/volumes/program/swarm_volume.cpp", "tar"},
      {"lib/protocols/http/src/client/transfer.cpp", "curl"},
      {"plugins/backup/src/restic.cpp", "restic"},
      {"plugins/consensus-etcd/src/client.cpp", "etcd"},
      {"plugins/executor-oci/helper/swarm_container.cpp", "crun"},
      {"plugins/network-overlay/src/kernel_options.cpp", "nft"},
      {"plugins/network-overlay/src/rules_text.cpp", "the keywords of nft's rules"},
      {"swarmctl/src/builder/builder.cpp", "Podman and Buildah"},
      {"swarmctl/src/machines/remote_machine.cpp", "ssh"}};
  std::vector<std::string> wrong;
  for (const char* folder : {"client", "core", "lib", "plugins", "sdk/kit", "swarmctl", "swarmd"}) {
    for (const std::string& file : tree_.Sources(folder)) {
      if (InTests(file)) continue;
      const std::vector<std::string> found = TextSearchesIn(tree_.Lines(file));
      if (allowed.contains(file)) {
        if (found.empty()) wrong.push_back(file + " no longer needs to be listed");
        continue;
      }
      for (const std::string& search : found) wrong.push_back(file + ":" + search);
    }
  }
  for (const std::string& line : wrong) ADD_FAILURE() << line;
}

TEST(TextSearchesTest, FindsTheUsualForms) {
  const std::vector<std::vector<std::string>> planted = {
      {R"(if (status.message().find("leader") != npos) return;)"},
      {R"(return status.message().find(text) != npos;)"},
      {R"(return task->status.err.starts_with(kPrefix);)"},
      {R"(return task.status().err().ends_with("memory");)"},
      {R"(return status.message() == "stopping";)"},
      {R"(return "stopping" != status.message();)"},
      {R"(return task.status.message == reasons::kStartedMessage;)"},
      {R"(return absl::StrContains(status.message(), part);)"},
      {R"(return std::regex_search(status.message(), pattern);)"},
      {R"(return error.find("memory") != npos;)"},
      {R"(return line.find("out of memory") != npos;)"},
      {R"(return Says(why, "unknown authority");)"},
      {R"(return text == "Socket closed";)"},
      {"return reply.status()", "    .message()", "    .starts_with(", "    prefix);"},
      {"const std::string& text = status.message();", "return text.starts_with(prefix);"},
      {"for (const auto& text : found.warnings()) {", "if (text.starts_with(start)) Warn(text);"}};
  for (const auto& lines : planted) EXPECT_EQ(TextSearchesIn(lines).size(), 1U) << lines.back();
  EXPECT_THAT(
      TextSearchesIn({R"(// status.message().find("leader"))",
                      R"(return status.cause() == Cause::kInUse || status.message() == "";)",
                      R"(return status.message().substr(0, status.message().find('\n'));)",
                      R"(if (status.message() != last_logged) Log("it has changed");)",
                      R"(return foreign::Says(status.message(), Phrase::kEngineLacksImage);)",
                      R"(return path.starts_with("/proc/");)"}),
      IsEmpty());
}

// So a copy of notify builds against the installed SDK.
TEST_F(LayeringTest, TheKitAndNotifyIncludeNoLibrary) {
  std::vector<std::string> wrong;
  for (const std::string folder : {"sdk/kit/src", "sdk/kit/include", "plugins/notify"}) {
    std::vector<std::string> unpublished = Below("lib", "/include");
    if (folder != "sdk/kit/src") unpublished.emplace_back("core/basics/include");
    for (const std::string& file : tree_.Sources(folder)) {
      for (const Include& include : tree_.Includes(file)) {
        if (!InTests(file) && Within(include, unpublished)) wrong.push_back(Name(include));
      }
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

// swarm_api holds the generated code of all .proto files, so the compiler accepts such an include.
TEST_F(LayeringTest, NoFolderBelowThePluginsIncludesTheirMessages) {
  const std::vector<std::string> protocols = Below("plugins", "/proto");
  std::vector<std::string> wrong;
  for (const char* folder : {"client", "core", "lib", "sdk"}) {
    for (const std::string& file : tree_.Sources(folder)) {
      for (Include include : tree_.Includes(file)) {
        if (!include.target.ends_with(".pb.h") && !include.target.ends_with(".calls.h")) continue;
        include.target.replace(include.target.find('.'), std::string::npos, ".proto");
        if (Within(include, protocols)) wrong.push_back(Name(include));
      }
    }
  }
  EXPECT_THAT(wrong, IsEmpty()) << "Messages that a library needs belong in api/proto.";
}

// Plugin authors get the SDK without the rest of the tree.
TEST_F(LayeringTest, TheSdkIncludesNeitherLibrariesNorTheSourcesOfTheCoreOrOfPlugins) {
  std::vector<std::string> unpublished = Foreign("sdk");
  for (std::string& folder : Below("lib", "/include")) unpublished.push_back(std::move(folder));
  std::vector<std::string> wrong;
  for (const std::string& file : tree_.Sources("sdk")) {
    for (const Include& include : tree_.Includes(file)) {
      if (InTests(file) || Within(include, {FolderOf(include)})) continue;
      if (Within(include, unpublished)) wrong.push_back(Name(include));
    }
  }
  EXPECT_THAT(wrong, IsEmpty());
}

TEST_F(LayeringTest, EveryPluginHasItsParts) {
  std::vector<std::string> missing;
  for (const std::string& plugin : Below("plugins", "")) {
    if (!tree_.Exists(plugin + "/CMakeLists.txt")) continue;  // not a plugin yet
    for (const char* part : {"/README.md", "/plugin.cpp", "/src", "/tests"}) {
      if (!tree_.Exists(plugin + part)) missing.push_back(plugin + part);
    }
  }
  EXPECT_THAT(missing, IsEmpty());
}

}  // namespace
}  // namespace swarm::layering
