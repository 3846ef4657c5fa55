// The fixture for tests of the engine routes: an ApiRig whose engines' responses each test sets.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "api_rig.h"
#include "base/json.h"
#include "fake_engine.h"

namespace swarm::dockerapi::test {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;
using nlohmann::json;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class EnginesFixture : public testing::Test {
 protected:
  template <class... Arguments>
  explicit EnginesFixture(Arguments... arguments) : rig_(arguments...) {}

  // Makes the engine answer a call like "GET /info" with `body`, and records the requests for
  // RequestsTo.
  void SetResponse(FakeEngine& engine, const std::string& call, std::string body,
                   int status = 200) {
    engine.On(call, [this, &engine, call, body = std::move(body), status](
                        FakeConnection& connection, const FakeRequest& request) {
      {
        const std::lock_guard lock(mutex_);
        requests_[{&engine, call}].push_back(request);
      }
      connection.Answer(status, body);
    });
  }
  std::vector<FakeRequest> RequestsTo(const FakeEngine& engine, const std::string& call) {
    const std::lock_guard lock(mutex_);
    return requests_[{&engine, call}];
  }
  // Returns the body of the last such request, or null if there was none.
  json LastBody(const FakeEngine& engine, const std::string& call) {
    const auto all = RequestsTo(engine, call);
    return all.empty() ? json() : base::ParseJson(all.back().body);
  }
  // Returns the body of a response that must be a success.
  json AskJson(const std::string& line, const std::string& body = "") {
    const auto response = rig_.Ask(line, body);
    EXPECT_EQ(response.status / 100, 2) << line << ": " << response.body;
    return base::ParseJson(response.body);
  }
  static std::vector<std::string> NamesIn(const json& list) {
    std::vector<std::string> out;
    for (const json& object : list) out.push_back(object.value("Name", ""));
    return out;
  }

 private:
  std::mutex mutex_;
  // guarded by mutex_
  std::map<std::pair<const FakeEngine*, std::string>, std::vector<FakeRequest>> requests_;

 protected:
  ApiRig rig_;
  FakeEngine& db7_ = rig_.db7();
  FakeEngine& db8_ = rig_.db8();
};

}  // namespace swarm::dockerapi::test
