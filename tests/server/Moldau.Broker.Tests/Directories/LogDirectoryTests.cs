using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests a node with several log directories: placement of partitions, failure of a directory, and its recovery.</summary>
public sealed class LogDirectoryTests
{
    private const string First = DirectoryScenario.First,
        Second = DirectoryScenario.Second;

    [Fact]
    public void The_failure_of_a_directory_only_affects_its_partitions_and_ends_their_leadership() =>
        DirectoryScenario.Play(async play =>
        {
            int lost = play.PartitionIn(Second),
                kept = play.PartitionIn(First);
            play.Break(Second);
            Assert.Equal(ErrorCode.KafkaStorageError, await play.ProduceAsync(lost, "b"));
            await play.UntilAsync(_ => play.Registration(lost).Leader == PartitionRegistration.NoLeader);
            Assert.Equal(ErrorCode.KafkaStorageError, await play.ProduceAsync(lost, "c"));
            Assert.Equal(ErrorCode.KafkaStorageError, (await play.FetchAsync(lost)).Error);
            Assert.Equal(ErrorCode.None, await play.ProduceAsync(kept, "b"));
            Assert.Equal(["a", "b"], (await play.FetchAsync(kept)).Values);
            MetadataResponse.MetadataResponseTopic topic = (
                await play.Client.AskAsync(new MetadataRequest { Topics = null }, 9)
            ).Topics.Single(topic => topic.Name == "t");
            MetadataResponse.MetadataResponsePartition offline = topic.Partitions.Single(partition => partition.PartitionIndex == lost);
            Assert.Equal((ErrorCode.LeaderNotAvailable, 1), ((ErrorCode)offline.ErrorCode, Assert.Single(offline.OfflineReplicas)));
            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await play.DescribeAsync(Second)).ErrorCode);
            await play.World.CreateTopicAsync("new", 2);
            Assert.All(play.World.Node.Services.Store.Logs.Where(log => log.Partition.Topic == "new"), log =>
                Assert.Equal(First, log.Directory.Path)
            );
        });

    [Fact]
    public void A_search_by_timestamp_on_a_failed_disk_returns_an_error_and_not_the_log_end() =>
        DirectoryScenario.Play(async play =>
        {
            var request = new ListOffsetsRequest { ReplicaId = -1 };
            ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
            topic.Name = "t";
            ListOffsetsRequest.ListOffsetsPartition asked = topic.Partitions.Add();
            asked.PartitionIndex = play.PartitionIn(Second);
            asked.CurrentLeaderEpoch = -1;
            asked.Timestamp = 0;
            play.World.Machine.Disk.Faults.FailReads(Second);
            Assert.Equal(
                ErrorCode.KafkaStorageError,
                (ErrorCode)(await play.Client.AskAsync(request, 7)).Topics[0].Partitions[0].ErrorCode
            );
        });

    [Fact]
    public void A_repaired_directory_has_the_acknowledged_records() =>
        DirectoryScenario.Play(async play =>
        {
            int lost = play.PartitionIn(Second);
            play.Break(Second);
            await play.ProduceAsync(lost, "b");
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Faults.Clear();
            await play.RestartAsync();
            Assert.Equal("a", (await play.FetchAsync(lost)).Values[0]);
            Assert.Equal(ErrorCode.None, await play.ProduceAsync(lost, "c"));
            Assert.Equal("c", (await play.FetchAsync(lost)).Values[^1]);
        });

    [Fact]
    public void The_log_of_a_deleted_topic_in_a_repaired_directory_does_not_replace_that_of_a_new_topic_with_the_same_name() =>
        DirectoryScenario.Play(async play =>
        {
            int moved = play.PartitionIn(Second);
            play.Break(Second);
            await play.ProduceAsync(moved, "b");
            Assert.Equal(
                0,
                (await play.Client.AskAsync(new DeleteTopicsRequest { TimeoutMs = 10_000, TopicNames = ["t"] }, 5)).Responses[0].ErrorCode
            );
            await play.World.CreateTopicAsync("t", 4);
            Assert.Equal(ErrorCode.None, await play.ProduceAsync(moved, "of the new topic"));
            Assert.Equal(First, play.DirectoryOf(moved));
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Faults.Clear();
            await play.RestartAsync();
            Assert.Equal(["of the new topic"], (await play.FetchAsync(moved)).Values);
            Assert.Contains(play.World.Machine.Disk.ListDirectories(Second), name =>
                name.StartsWith($"t-{moved}.", StringComparison.Ordinal) && name.EndsWith("-stray", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_node_starts_without_an_unreadable_directory_and_creates_no_empty_logs_in_its_place() =>
        DirectoryScenario.Play(async play =>
        {
            int lost = play.PartitionIn(Second),
                kept = play.PartitionIn(First);
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Faults.FailReads(Second);
            await play.RestartAsync();
            Assert.Equal(ErrorCode.KafkaStorageError, await play.ProduceAsync(lost, "b"));
            Assert.Equal(["a"], (await play.FetchAsync(kept)).Values);
            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await play.DescribeAsync(Second)).ErrorCode);
            await play.World.StopNodeAsync();
            play.World.Machine.Disk.Faults.Clear();
            await play.RestartAsync();
            Assert.Equal(ErrorCode.None, await play.ProduceAsync(lost, "c"));
            Assert.Equal(["a", "c"], (await play.FetchAsync(lost)).Values);
        });

    [Fact]
    public void An_unreadable_metadata_log_directory_prevents_the_start_with_advice()
    {
        SimulationException refused = Assert.Throws<SimulationException>(() =>
            DirectoryScenario.Play(async play =>
            {
                await play.World.StopNodeAsync();
                play.World.Machine.Disk.Faults.FailReads(First);
                await play.RestartAsync();
            })
        );
        Assert.Contains(
            $"UnusableDirectoryException escaped start on node: {First} cannot be used",
            refused.Message,
            StringComparison.Ordinal
        );
        Assert.Contains("repair or replace it", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(First)]
    [InlineData("/")]
    public void The_failure_of_the_metadata_log_or_of_all_directories_stops_the_node_with_advice(string broken) =>
        DirectoryScenario.Play(async play =>
        {
            play.Break(broken);
            await play.Client.SendAsync(Batches.Produce("t", play.PartitionIn(First), Batches.Of(play.World.Now(), "b")), 9);
            await play.Client.SendAsync(Batches.Produce("t", play.PartitionIn(Second), Batches.Of(play.World.Now(), "b")), 9);
            Assert.Equal(NodeExit.Failed, await play.World.Node.Completion);
            Assert.Contains("restart the node", play.World.Node.Failure!.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_partition_in_two_directories_prevents_the_start()
    {
        int partition = -1;
        SimulationException refused = Assert.Throws<SimulationException>(() =>
            DirectoryScenario.Play(async play =>
            {
                partition = play.PartitionIn(Second);
                await play.World.StopNodeAsync();
                play.World.Machine.Disk.CreateDirectory($"{First}/t-{partition}");
                // Logs without records would not be in doubt.
                foreach (string directory in (string[])[First, Second])
                {
                    using IFile segment = play.World.Machine.Disk.Open(
                        $"{directory}/t-{partition}/00000000000000000000.log",
                        FileOpen.OpenOrCreate
                    );
                    segment.Write(0, [1]);
                }

                await play.RestartAsync();
            })
        );
        Assert.Contains(
            $"NodeStartException escaped start on node: t-{partition} is in two log directories, {First}/t-{partition} and {Second}/t-{partition}",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Partitions_are_distributed_over_the_directories_and_the_controller_knows_them() =>
        DirectoryScenario.Play(play =>
        {
            Assert.Equal(
                [2, 2],
                new[] { First, Second }.Select(directory =>
                    Enumerable.Range(0, 4).Count(partition => play.DirectoryOf(partition) == directory)
                )
            );
            foreach (var directory in play.World.Node.Services.Store.Directories)
            {
                Assert.NotEqual(Uuid.Zero, directory.Id);
                Assert.All(Enumerable.Range(0, 4).Where(partition => play.DirectoryOf(partition) == directory.Path), partition =>
                    Assert.Equal(directory.Id, play.Registration(partition).DirectoryOf(1))
                );
            }

            return Task.CompletedTask;
        });

    [Fact]
    public void A_cordoned_directory_gets_no_new_partitions() =>
        DirectoryScenario.Play(
            async play =>
            {
                await play.World.CreateTopicAsync("new", 3);
                Assert.All(play.World.Node.Services.Store.Logs.Where(log => log.Partition.Topic is "new" or "t"), log =>
                    Assert.Equal(First, log.Directory.Path)
                );
                Assert.True((await play.DescribeAsync(Second)).IsCordoned);
                Assert.False((await play.DescribeAsync(First)).IsCordoned);
            },
            ("cordoned.log.dirs", Second)
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void DescribeLogDirs_returns_the_directories_and_their_partitions(short version) =>
        DirectoryScenario.Play(async play =>
        {
            DescribeLogDirsResponse.DescribeLogDirsResult second = await play.DescribeAsync(Second, version);
            Assert.Equal(ErrorCode.None, (ErrorCode)second.ErrorCode);
            Assert.Equal(version >= 4, second.TotalBytes > 0 && second.UsableBytes > 0);
            DescribeLogDirsResponse.DescribeLogDirsTopic topic = Assert.Single(second.Topics);
            Assert.Equal(["t", "2"], [topic.Name, $"{topic.Partitions.Count}"]);
            Assert.All(topic.Partitions, partition =>
                Assert.Equal((true, 0, false), (partition.PartitionSize > 0, partition.OffsetLag, partition.IsFutureKey))
            );
            var request = new DescribeLogDirsRequest { Topics = [] };
            request.Topics!.Add(new() { Topic = "t", Partitions = [play.PartitionIn(First)] });
            DescribeLogDirsResponse some = await play.Client.AskAsync(request, version);
            Assert.Equal(1, some.Results.Sum(result => result.Topics.Sum(each => each.Partitions.Count)));
        });
}
