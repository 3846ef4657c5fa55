#include <gtest/gtest.h>

#include "base/json.h"
#include "create_body.h"
#include "executor_fields.h"
#include "payload.h"
#include "spec_check.h"

namespace swarm::executor_docker {
namespace {

// The content of each secret and config is its ID.
class IdsAsContent final : public Dependencies {
 public:
  Result<std::shared_ptr<const pb::Secret>> Secret(std::string_view id) const noexcept override {
    return Make<pb::Secret>(id);
  }
  Result<std::shared_ptr<const pb::Config>> Config(std::string_view id) const noexcept override {
    return Make<pb::Config>(id);
  }

 private:
  template <class Object>
  static std::shared_ptr<const Object> Make(std::string_view id) {
    auto out = std::make_shared<Object>();
    out->mutable_spec()->set_data(std::string(id));
    return out;
  }
};

Result<std::string> SentToEngine(const pb::Task& task) {
  SWARM_RETURN_IF_ERROR(CheckTask(task));
  CreateContext context;
  context.api = {1, 47};
  SWARM_ASSIGN_OR_RETURN(const nlohmann::json body, CreateBody(task, context));
  const IdsAsContent dependencies;
  SWARM_ASSIGN_OR_RETURN(const auto files, PayloadsOf(task, &dependencies));
  SWARM_ASSIGN_OR_RETURN(const std::string archive, TarOf(files));
  return base::WriteJson(body) + archive;
}

TEST(SpecFieldsTest, EachIsAppliedRefusedReportedOrLeftOut) {
  const auto outcome = [](const pb::Task& task) {
    const auto sent = SentToEngine(task);
    return sent.ok() ? *sent : "refused: " + sent.status().message();
  };
  EXPECT_TRUE(swarm::test::ExecutorCoversEveryField(outcome, {}));
}

}  // namespace
}  // namespace swarm::executor_docker
