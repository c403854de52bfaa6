using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Controllers;
using Moldau.Broker.Tests.Directories;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

public sealed class ReplicaMoverTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void As_many_logs_are_moved_at_once_as_num_replica_alter_log_dirs_threads_says(int threads) =>
        DirectoryScenario.Play(
            async play =>
            {
                for (int partition = 0; partition < 4; partition++)
                {
                    for (int i = 0; i < 20; i++)
                        await play.ProduceAsync(partition, new string('x', 1000));
                }

                var throttle = new IncrementalAlterConfigsRequest();
                throttle.Resources.Add(
                    new()
                    {
                        ResourceType = 4,
                        ResourceName = "1",
                        Configs = [new() { Name = "replica.alter.log.dirs.io.max.bytes.per.second", Value = "1000" }],
                    }
                );
                await play.Client.AskAsync(throttle, 1);
                var alter = new AlterReplicaLogDirsRequest();
                for (int partition = 0; partition < 4; partition++)
                {
                    string target =
                        play.DirectoryOf(partition) == DirectoryScenario.First ? DirectoryScenario.Second : DirectoryScenario.First;
                    alter.Dirs.Add(new() { Path = target, Topics = [new() { Name = "t", Partitions = [partition] }] });
                }

                await play.Client.AskAsync(alter, 2);
                await play.World.Scheduler.Delay(TimeSpan.FromSeconds(5));
                LogMove[] moves = [.. play.World.Node.Services.Store.Moves.Running];
                Assert.Equal((4, threads), (moves.Length, moves.Count(static move => move.SizeInBytes > 0)));
            },
            ("num.replica.alter.log.dirs.threads", $"{threads}")
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_move_asks_again_for_its_directory_if_the_request_was_refused_or_replaced(bool isRefused) =>
        DirectoryScenario.Play(async play =>
        {
            LogStore store = play.World.Node.Services.Store;
            IScheduler scheduler = play.World.Machine.Process!.Scheduler;
            Assert.True(play.World.Node.Services.Partitions.TryGet("t", play.PartitionIn(DirectoryScenario.First), out var hosted));
            DirectoryAssignments assignments = null!;
            int requests = 0;
            var controller = new ScriptedController(
                (IRequest request) =>
                {
                    bool isFirst = ++requests == 1;
                    if (isFirst && !isRefused)
                        assignments.Assign((hosted.TopicId, hosted.Name.Partition), hosted.Log.Directory.Id);
                    return Answer((AssignReplicasToDirsRequest)request, isFirst && isRefused ? ErrorCode.NotLeaderOrFollower : 0);
                }
            );
            assignments = new DirectoryAssignments(controller, 1, static () => 1, static () => true, scheduler, NullLogger.Instance);
            var mover = new ReplicaMover(store, assignments, static () => long.MaxValue, 1, scheduler, NullLogger.Instance);
            mover.Begin(hosted, store.Directories[1]);
            await play.World.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal(DirectoryScenario.Second, hosted.Log.Directory.Path);
            await mover.StopAsync();
            await assignments.StopAsync();
        });

    [Fact]
    public void The_controller_forgets_the_directory_of_a_move_that_was_replaced_by_one_that_fails() =>
        DirectoryScenario.Play(async play =>
        {
            LogStore store = play.World.Node.Services.Store;
            IScheduler scheduler = play.World.Machine.Process!.Scheduler;
            Assert.True(play.World.Node.Services.Partitions.TryGet("t", play.PartitionIn(DirectoryScenario.First), out var hosted));
            ReplicaMover mover = null!;
            List<Uuid> assigned = [];
            var controller = new ScriptedController(
                (IRequest request) =>
                {
                    var assignment = (AssignReplicasToDirsRequest)request;
                    assigned.Add(assignment.Directories[0].Id);
                    if (assigned.Count == 1)
                    {
                        mover.Begin(hosted, store.Directories[1]);
                        store.Moves.Find(hosted.Name)!.Cancel();
                    }

                    return Answer(assignment, ErrorCode.None);
                }
            );
            var assignments = new DirectoryAssignments(controller, 1, static () => 1, static () => true, scheduler, NullLogger.Instance);
            mover = new ReplicaMover(store, assignments, static () => long.MaxValue, 1, scheduler, NullLogger.Instance);
            mover.Begin(hosted, store.Directories[1]);
            await play.World.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Equal([store.Directories[1].Id, store.Directories[0].Id], assigned);
            await mover.StopAsync();
            await assignments.StopAsync();
        });

    private static AssignReplicasToDirsResponse Answer(AssignReplicasToDirsRequest request, ErrorCode error)
    {
        var response = new AssignReplicasToDirsResponse();
        foreach (AssignReplicasToDirsRequest.DirectoryData directory in request.Directories)
        {
            AssignReplicasToDirsResponse.DirectoryData answer = response.Directories.Add();
            answer.Id = directory.Id;
            foreach (AssignReplicasToDirsRequest.TopicData topic in directory.Topics)
                answer.Topics.Add(
                    new()
                    {
                        TopicId = topic.TopicId,
                        Partitions = [new() { PartitionIndex = topic.Partitions[0].PartitionIndex, ErrorCode = (short)error }],
                    }
                );
        }

        return response;
    }
}
