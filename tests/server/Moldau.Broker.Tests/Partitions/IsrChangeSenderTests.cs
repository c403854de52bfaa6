using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Partitions;

public sealed class IsrChangesTests
{
    private static readonly Func<AlterPartitionRequest, IResponse?> Unreachable = static _ => null;

    [Fact]
    public async Task A_change_is_requested_until_the_controller_has_answered_it()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        Queue<Func<AlterPartitionRequest, IResponse?>> answers = new([
            Unreachable,
            static _ => new AlterPartitionResponse { ErrorCode = (short)ErrorCode.StaleBrokerEpoch },
            static _ => new AlterPartitionResponse(),
            static request => Answer(request, ErrorCode.NotController),
            static request => Answer(request, ErrorCode.None),
        ]);
        List<AlterPartitionRequest> requests = Request(led, answers);
        for (int i = 1; i <= 5; i++)
        {
            Assert.Equal(i, requests.Count);
            led.Scheduler.EndDelays();
        }

        Assert.Equal(5, requests.Count);
        AlterPartitionRequest.PartitionData data = requests[4].Topics[0].Partitions[0];
        Assert.Equal([(1, 11L), (2, -1L)], data.NewIsrWithEpochs.Select(member => (member.BrokerId, member.BrokerEpoch)));
        led.Partition.Replicas.MinInSyncReplicas = 2;
        Assert.True(led.Partition.Replicas.HasEnoughInSync());
    }

    [Theory]
    [InlineData(ErrorCode.IneligibleReplica, 2)]
    [InlineData(ErrorCode.InvalidUpdateVersion, 1)]
    public async Task A_refused_change_is_not_repeated(ErrorCode error, int changes)
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        List<AlterPartitionRequest> requests = Request(led, new([request => Answer(request, error)]));
        led.Scheduler.EndDelays();
        Assert.Single(requests);
        led.Fetch(2, 0);
        Assert.Equal(changes, led.Changes.Count);
    }

    /// <summary>The metadata may show earlier that the follower is fenced, and the partition may have no other event.</summary>
    [Fact]
    public async Task Records_that_wait_for_a_refused_replica_are_committed()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Fetch(2, 0);
        led.Append("a");
        led.Fence(2);
        led.Partition.Replicas.ReviewFollowers();
        Assert.Equal(0, led.Partition.HighWatermark);
        var controller = new ScriptedController(static request => Answer((AlterPartitionRequest)request, ErrorCode.IneligibleReplica));
        new IsrChangeSender(controller, 1, static () => 11, led.Scheduler, NullLogger.Instance).Request(
            led.Partition,
            led.Changes.Single()
        );
        Assert.Equal(1, led.Partition.HighWatermark);
    }

    /// <summary>
    /// Threads request changes after they have left the lock of the partition, so that an outdated change can come last. If it replaced the
    /// current one, the partition would wait for an answer forever.
    /// </summary>
    [Fact]
    public async Task An_outdated_change_does_not_replace_the_current_one()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1);
        led.Fetch(2, 0);
        led.Control(1, 0, 1);
        led.Fetch(3, 0);
        List<AlterPartitionRequest> requests = [];
        var controller = new ScriptedController(request =>
        {
            requests.Add((AlterPartitionRequest)request);
            return (IResponse?)null;
        });
        var changes = new IsrChangeSender(controller, 1, static () => 11, led.Scheduler, NullLogger.Instance);
        changes.Request(led.Partition, led.Changes[1]);
        changes.Request(led.Partition, led.Changes[0]);
        led.Scheduler.EndDelays();
        Assert.Equal(2, requests.Count);
        Assert.All(requests, static request =>
            Assert.Equal([1, 3], request.Topics[0].Partitions[0].NewIsrWithEpochs.Select(static member => member.BrokerId))
        );
        _ = changes.StopAsync();
    }

    private static List<AlterPartitionRequest> Request(LedPartition led, Queue<Func<AlterPartitionRequest, IResponse?>> answers)
    {
        List<AlterPartitionRequest> requests = [];
        var controller = new ScriptedController(request =>
        {
            requests.Add((AlterPartitionRequest)request);
            return answers.Dequeue()(requests[^1]);
        });
        var changes = new IsrChangeSender(controller, 1, static () => 11, led.Scheduler, NullLogger.Instance);
        led.Fetch(2, 0);
        changes.Request(led.Partition, led.Changes.Single());
        return requests;
    }

    private static AlterPartitionResponse Answer(AlterPartitionRequest request, ErrorCode error)
    {
        AlterPartitionRequest.PartitionData asked = request.Topics[0].Partitions[0];
        var response = new AlterPartitionResponse();
        AlterPartitionResponse.TopicData topic = response.Topics.Add();
        topic.TopicId = request.Topics[0].TopicId;
        AlterPartitionResponse.PartitionData partition = topic.Partitions.Add();
        partition.ErrorCode = (short)error;
        partition.LeaderEpoch = asked.LeaderEpoch;
        partition.PartitionEpoch = asked.PartitionEpoch + 1;
        partition.Isr = [.. asked.NewIsrWithEpochs.Select(member => member.BrokerId)];
        return response;
    }
}
