// What `top` shows: the nodes, services and tasks of a cluster, one kind at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "manager/feed.h"
#include "monitoring/problem_text.h"
#include "output/full_screen.h"
#include "services/service_summary.h"
#include "swarm/runtime.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::ctl {

// Threading: one thread.
class Board {
 public:
  void Apply(const Feed::News& news);
  // Makes the board show the leader's counts and a sample of tasks instead of all tasks, for a
  // large cluster. The summary applies until Apply gets a fresh start of the feed
  // (Feed::News::anew).
  void SetSummary(const ::swarmd::v1::GetTaskSummaryResponse& summary);
  const std::map<std::string, pb::Service>& services() const { return services_; }
  const std::map<std::string, pb::Task>& tasks() const { return tasks_; }
  // The first call adds the columns for CPU and memory.
  void SetUsage(const ::swarmd::v1::GetUsageResponse& usage);
  void SetNotices(const ::swarmd::v1::ListVolumeNoticesResponse& notices) { notices_ = notices; }
  void SetProblems(const ::swarmd::v1::ListProblemsResponse& problems) { problems_ = problems; }
  // Handles one or more typed keys. Returns false if the user wants to quit.
  bool Type(const std::string& keys);
  // Returns the screen's lines. If `note` is not empty, it is shown in place of the summary.
  std::vector<std::string> Lines(FullScreen::Size size, WallTime now, const std::string& note);
  // Returns all three tables, one below the other. `width` is the terminal's, or 0 for no terminal.
  std::string Listing(std::size_t width, WallTime now);

 private:
  enum class View : unsigned char { kNodes, kServices, kTasks };
  static constexpr std::size_t kViews = 3;

  struct Cell {
    Cell(std::string shown) : text(std::move(shown)), order(text) {}  // implicit on purpose
    Cell(std::string shown, std::string place) : text(std::move(shown)), order(std::move(place)) {}
    std::string text;
    std::string order;  // the sort key
  };
  using Row = std::vector<Cell>;

  struct Counts {
    std::map<std::string, std::uint64_t> nodes;  // the number of running tasks per node
    std::uint64_t running = 0;
    std::uint64_t tasks = 0;
  };

  Counts counts() const;
  // Returns a text such as "a sample of 200 of 9000 tasks", or "" if the board has all tasks.
  std::string SampleNote() const;
  static Row UsageCells(const ::swarmd::v1::UsageFigures& usage, bool partial);
  // Puts the usage of an object before the last cell of its row.
  Row WithUsage(Row row, const std::string& id) const;
  std::vector<std::string> Titles(std::size_t view) const;
  bool HandleKey(const std::string& key);
  void Switch(std::size_t view);
  std::vector<Row> Rows(View view, WallTime now);
  std::vector<Row> NodeRows();
  std::vector<Row> ServiceRows(WallTime now);
  std::vector<Row> TaskRows(WallTime now);
  std::vector<pb::Task*> SortedTasks();
  const ::swarmd::v1::NodeUsage& UsageOfNode(const std::string& id) const;
  // Counts the nodes that are up, but have a fault, such as a full disk, or an unavailable
  // executor.
  std::size_t CountImpairedNodes() const;
  bool KnowsDisks() const;
  bool IsUp(const std::string& node) const;
  std::string Summary() const;
  // Returns the lines that list the cluster's problems. They take at most half of the screen.
  std::vector<std::string> ProblemLines(FullScreen::Size size, WallTime now) const;

  std::map<std::string, pb::Node> nodes_;
  std::map<std::string, pb::Service> services_;
  std::map<std::string, pb::Task> tasks_;
  std::optional<::swarmd::v1::GetTaskSummaryResponse> summary_;
  ::swarmd::v1::ListVolumeNoticesResponse notices_;
  ::swarmd::v1::ListProblemsResponse problems_;
  // The cells for CPU and memory, by the ID of the node, service or task.
  std::optional<std::map<std::string, Row>> usage_;
  std::map<std::string, ::swarmd::v1::NodeUsage> node_usage_;

  View view_ = View::kTasks;
  std::size_t sort_column_ = 0;  // the index of the sort column
  bool reversed_ = false;
  bool show_ended_ = false;        // whether ended tasks are shown too
  std::size_t first_row_ = 0;      // the first row on the screen
  std::size_t rows_per_page_ = 1;  // the number of rows that fit on the screen
};

}  // namespace swarm::ctl
