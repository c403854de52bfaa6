using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Runtime;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Runtime;

/// <summary>Tests what the runtime does for a shard beside writing records and answering requests.</summary>
public sealed class CoordinatorContractTests
{
    [Fact]
    public void A_question_is_sent_when_its_record_is_committed_however_late() =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.LogOf("a").Commits = false;
            Assert.Equal(SharedCounterWorld.Failure(ErrorCode.CoordinatorNotAvailable), await world.SetAsync("a", 5));
            await world.Delay(60_000);
            Assert.Empty(world.Asked);
            world.LogOf("a").Commit();
            await world.Delay(10_000);
            Assert.Equal([new Announcement("a", 5, world.Runtime.PartitionOf("a"), 1)], world.Asked);
        });

    [Fact]
    public void A_record_that_is_committed_after_a_reload_is_announced_by_the_next_shard() =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.LogOf("a").Commits = false;
            _ = world.SetAsync("a", 5);
            await world.Delay(1);
            await world.LeadAsync(3);
            Assert.Empty(world.Asked);
            world.LogOf("a").Commit();
            await world.Delay(10_000);
            Assert.Equal([new Announcement("a", 5, world.Runtime.PartitionOf("a"), 3)], world.Asked);
        });

    [Fact]
    public void A_running_shard_gets_the_next_leader_epoch() =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.LeadAsync(2);
            await world.SetAsync("a", 5);
            Assert.Equal(2, Assert.Single(world.Asked).LeaderEpoch);
        });

    [Theory]
    [InlineData(true, 7)]
    [InlineData(false, 5)]
    public void Records_of_a_transaction_take_effect_with_its_marker(bool isCommitted, long expected) =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.SetAsync("a", 5);
            await world.SetAsync("a", 7, new TransactionalWrite(new ProducerId(9), 3, null));
            Assert.Equal(5, await world.GetAsync("a"));
            Assert.Equal(ErrorCode.None, await world.EndAsync("a", isCommitted));
            Assert.Equal(expected, await world.GetAsync("a"));
            await world.SetAsync("b", 1);

            // The marker was not written past the shard, which would have to be loaded again.
            Assert.Equal(0, world.LogOf("a").Reads);
            await world.LeadAsync(3);
            Assert.Equal(expected, await world.GetAsync("a"));
            var marker = new RecordBatchHeader(world.LogOf("a").Batches[2]);
            Assert.Equal(
                (9L, (short)3, true, true),
                (marker.ProducerId.Value, marker.ProducerEpoch, marker.IsControl, marker.IsTransactional)
            );
        });

    // KAFKA-17507.
    [Fact]
    public void A_marker_is_acknowledged_when_it_is_committed_and_applied() =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.SetAsync("a", 7, new TransactionalWrite(new ProducerId(9), 3, null));
            world.LogOf("a").Commits = false;
            Task<ErrorCode> ending = world.EndAsync("a", isCommitted: true);
            await world.Delay(1_000);
            Assert.False(ending.IsCompleted);
            world.LogOf("a").Commit();
            Assert.Equal(ErrorCode.None, await ending);
            Assert.Equal(7, await world.GetAsync("a"));
        });

    [Fact]
    public void A_marker_that_cannot_be_appended_changes_nothing() =>
        SharedCounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.SetAsync("a", 7, new TransactionalWrite(new ProducerId(9), 3, null));
            world.LogOf("a").AppendError = ErrorCode.TransactionCoordinatorFenced;
            Assert.Equal(ErrorCode.TransactionCoordinatorFenced, await world.EndAsync("a", isCommitted: true));
            Assert.Equal(0, await world.GetAsync("a"));
            world.LogOf("a").AppendError = ErrorCode.None;
            Assert.Equal(ErrorCode.None, await world.EndAsync("a", isCommitted: true));
            Assert.Equal(7, await world.GetAsync("a"));
        });

    [Fact]
    public void A_shard_sees_topics_and_their_deletion() =>
        SharedCounterWorld.Run(async world =>
        {
            world.Publish(new TopicRecord { Name = "orders", TopicId = SharedCounterWorld.Orders }, SharedCounterWorld.PartitionOf(0));
            await world.LeadAsync(1);
            Assert.Equal(1, await world.CountPartitionsAsync(_ => true));
            Assert.Equal(0, await world.CountPartitionsAsync(name => name != "orders"));
            await world.SetAsync("orders", 5);
            world.Publish(SharedCounterWorld.PartitionOf(1));
            Assert.Equal(2, await world.CountPartitionsAsync(_ => true));
            world.Publish(new RemoveTopicRecord { TopicId = SharedCounterWorld.Orders });
            Assert.Equal(0, await world.GetAsync("orders"));
        });

    [Fact]
    public void A_computation_that_throws_is_answered() =>
        SharedCounterWorld.Run(async world =>
        {
            world.Publish(new TopicRecord { Name = "orders", TopicId = SharedCounterWorld.Orders }, SharedCounterWorld.PartitionOf(0));
            await world.LeadAsync(1);
            Assert.Equal(-1, await world.CountPartitionsAsync(_ => throw new InvalidOperationException("a bug")));
        });

    private sealed class SharedCounterWorld : CoordinatorWorld<SharedCounterShard>
    {
        public static readonly Uuid Orders = new(1, 2);

        private readonly Questions questions;
        private MetadataImage image = MetadataImage.Empty;

        private SharedCounterWorld(SimulatedWorld world, Questions questions)
            : base(world, static context => new SharedCounterShard(context), questions) => this.questions = questions;

        public IReadOnlyList<Announcement> Asked => questions.Asked;

        public static void Run(Func<SharedCounterWorld, Task> scenario)
        {
            using var world = new SimulatedWorld(1);
            world.Run(() => scenario(new SharedCounterWorld(world, new Questions())));
        }

        public static PartitionRecord PartitionOf(int number)
        {
            var partition = new PartitionRecord
            {
                TopicId = Orders,
                PartitionId = number,
                Leader = 1,
            };
            partition.Replicas.Add(1);
            partition.Isr.Add(1);
            return partition;
        }

        public void Publish(params IMessage[] records)
        {
            var delta = new MetadataDelta(image);
            foreach (IMessage record in records)
                delta.Replay(record);
            image = delta.Apply(new MetadataProvenance(image.Provenance.LastContainedOffset + 1, 1, 0));
            Runtime.ClusterChanged(new PublishedCluster(image), PublishedCluster.ChangeOf(delta, image));
        }

        public Task<long> SetAsync(string key, long count, TransactionalWrite? transaction = null) =>
            Runtime.ExecuteAsync(key, (shard, now, token) => shard.Set(now, key, count, transaction, token), Failure);

        public Task<long> GetAsync(string key) => Runtime.ExecuteAsync(key, (shard, now, token) => shard.Get(now, key, token), Failure);

        public Task<ErrorCode> EndAsync(string key, bool isCommitted) =>
            Runtime.EndTransactionAsync(Runtime.PartitionOf(key), new TransactionEnd(new ProducerId(9), 3, 1, isCommitted, 0));

        public Task<long> CountPartitionsAsync(Func<string, bool> mayDescribe) =>
            Runtime.ExecuteAsync("a", (shard, now, token) => shard.CountPartitions(now, new Client(mayDescribe), token), Failure);
    }

    private sealed class Questions : IShardQuestions
    {
        public List<Announcement> Asked { get; } = [];

        public Task<Outcome<TAnswer>> AskAsync<TAnswer>(ShardQuestion<TAnswer> question)
        {
            Asked.Add(Assert.IsType<Announcement>(question));
            return Task.FromResult(new Outcome<TAnswer>(ErrorCode.NetworkException, default));
        }
    }

    private sealed class Client(Func<string, bool> mayDescribe) : IClientPermissions
    {
        public bool MayDescribe(string topic) => mayDescribe(topic);
    }
}
