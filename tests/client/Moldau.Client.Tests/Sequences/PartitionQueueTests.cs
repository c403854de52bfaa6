using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Sequences;

public sealed class PartitionQueueTests
{
    private const int Broker = 1;
    private static readonly Uuid Topic = new(1, 1);

    private readonly PartitionQueue queue = new(new TopicPartition("t", 0));

    [Fact]
    public void A_gap_starts_the_next_epoch_at_sequence_0()
    {
        Send(new ProducerIdentity(7, 0));
        queue.RemoveFailed(queue.InFlightBatches[0]);
        ProducerBatch next = Send(new ProducerIdentity(7, 0));
        Assert.Equal((new ProducerIdentity(7, 1), 0), (next.Identity, next.BaseSequence));
    }

    [Fact]
    public void A_new_producer_id_follows_the_last_epoch()
    {
        for (int epoch = 0; epoch <= short.MaxValue; epoch++)
        {
            Assert.Equal(epoch, Send(new ProducerIdentity(7, 0)).Identity.Epoch);
            queue.RemoveFailed(queue.InFlightBatches[0]);
        }

        Assert.False(queue.TryIdentify(new ProducerIdentity(7, 0)));
        Assert.Equal(new ProducerIdentity(8, 0), Send(new ProducerIdentity(8, 0)).Identity);
    }

    [Fact]
    public void After_a_gap_batches_that_may_be_in_the_log_are_retried_before_others_are_renumbered()
    {
        var identity = new ProducerIdentity(7, 0);
        queue.RemoveDelivered(Send(identity));
        ProducerBatch refused = Send(identity);
        ProducerBatch doubtful = Send(identity);
        ProducerBatch behind = Send(identity);
        doubtful.MayBeWritten = true;
        queue.Requeue(behind, keepsSequence: true);
        queue.Requeue(doubtful, keepsSequence: true);
        queue.RemoveFailed(refused);
        Assert.True(queue.TryIdentify(identity));
        Assert.Same(doubtful, queue.Take(Broker, Topic, idempotent: true));
        Assert.Equal(2, doubtful.BaseSequence);
        queue.RemoveDelivered(doubtful);
        Assert.True(queue.TryIdentify(identity));
        Assert.Same(behind, queue.Take(Broker, Topic, idempotent: true));
        Assert.Equal((new ProducerIdentity(7, 1), 0), (behind.Identity, behind.BaseSequence));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Nothing_can_be_in_the_log_behind_a_batch_that_certainly_is_not(bool isCertain)
    {
        var identity = new ProducerIdentity(7, 0);
        queue.RemoveDelivered(Send(identity));
        ProducerBatch refused = Send(identity);
        ProducerBatch doubtful = Send(identity);
        (refused.MayBeWritten, doubtful.MayBeWritten) = (!isCertain, true);
        queue.RemoveFailed(refused);
        Assert.Equal(isCertain, queue.IsBehindMissing(doubtful));
    }

    [Fact]
    public void Nothing_can_be_in_the_log_behind_the_refused_half_of_a_batch()
    {
        ProducerBatch whole = Send(new ProducerIdentity(7, 0));
        ProducerBatch first = Half(0),
            second = Half(1);
        queue.Replace(whole, [first, second]);
        Assert.True(queue.TryIdentify(new ProducerIdentity(7, 0)));
        queue.Take(Broker, Topic, idempotent: true);
        queue.Take(Broker, Topic, idempotent: true);
        queue.RemoveFailed(first);
        Assert.True(queue.IsBehindMissing(second));

        ProducerBatch Half(int at) =>
            new(queue.Partition, new RecordBatchBuilder(new RecordBatchOptions()), 0) { Order = whole.Order, First = at };
    }

    [Fact]
    public void A_batch_that_may_be_in_the_log_is_retried_alone()
    {
        var identity = new ProducerIdentity(7, 0);
        queue.RemoveDelivered(Send(identity));
        ProducerBatch doubtful = Send(identity);
        Add();
        Assert.True(queue.CanSend(Broker, Topic, idempotent: true, inFlightMax: 5));
        doubtful.MayBeWritten = true;
        queue.Requeue(doubtful, keepsSequence: true);
        Assert.Same(doubtful, queue.Take(Broker, Topic, idempotent: true));
        Assert.False(queue.CanSend(Broker, Topic, idempotent: true, inFlightMax: 5));
        queue.RemoveDelivered(doubtful);
        Assert.True(queue.CanSend(Broker, Topic, idempotent: true, inFlightMax: 5));
    }

    private void Add()
    {
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(0, NullableBytes.Null, "x"u8.ToArray());
        queue.Add(new ProducerBatch(queue.Partition, builder, 0));
    }

    private ProducerBatch Send(ProducerIdentity given)
    {
        Add();
        Assert.True(queue.TryIdentify(given));
        return queue.Take(Broker, Topic, idempotent: true);
    }
}
