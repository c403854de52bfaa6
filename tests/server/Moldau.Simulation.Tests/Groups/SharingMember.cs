using System.Text;
using Moldau.Client;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups;

/// <summary>
/// The shipped client's consumer of a share group. It accepts most records and gives back, refuses, keeps or forgets the others, until nothing
/// is to go wrong any more.
/// </summary>
internal sealed class SharingMember(SimulatedProcess process, ClusterLedger ledger, string group, string topic)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1),
        LongestWork = TimeSpan.FromSeconds(8);

    private SeededRandom Random => process.Random;

    /// <summary>Whether everything has to be finished now.</summary>
    public required Func<bool> IsQuiet { get; init; }

    public async Task RunAsync()
    {
        await using KafkaClient client = ManagedClient.On(process, ledger.Servers);
        while (true)
            await LiveAsync(client);
    }

    private async Task LiveAsync(KafkaClient client)
    {
        bool isExplicit = Random.Chance(700);
        var options = new ShareConsumerOptions
        {
            GroupId = group,
            AcknowledgementMode = isExplicit ? AcknowledgementMode.Explicit : AcknowledgementMode.Implicit,
            AcquireMode = Random.Pick([AcquireMode.BatchOptimized, AcquireMode.RecordLimit]),
            PollRecordsMax = Random.Pick([1, 5, 500]),
        };
        await using var consumer = new ShareConsumer(client, options);
        consumer.Subscribe([topic]);
        while (IsQuiet() || !Random.Chance(20))
        {
            IReadOnlyList<SharedRecord> records = await PollAsync(consumer);
            if (!IsQuiet() && Random.Chance(30))
                await process.Scheduler.Delay(Random.Between(TimeSpan.Zero, LongestWork));
            foreach (SharedRecord record in records)
            {
                var partition = new Partition(record.Partition.Topic, record.Partition.Partition);
                ledger.Of(partition).Read(record.Offset, Encoding.UTF8.GetString(record.Value.Span));
                if (isExplicit)
                    Acknowledge(consumer, record);
            }

            if (records.Count > 0 && Random.Chance(500))
                await CommitAsync(consumer);
        }
    }

    private void Acknowledge(ShareConsumer consumer, SharedRecord record)
    {
        int choice = IsQuiet() ? 0 : Random.Below(20);
        if (choice == 19)
            return; // until the lock ends
        if (choice == 18)
            consumer.Acknowledge(record, Acknowledgement.Renew);
        consumer.Acknowledge(
            record,
            choice switch
            {
                17 => Acknowledgement.Reject,
                15 or 16 => Acknowledgement.Release,
                _ => Acknowledgement.Accept,
            }
        );
    }

    private static async Task<IReadOnlyList<SharedRecord>> PollAsync(ShareConsumer consumer)
    {
        try
        {
            return await consumer.PollAsync(Poll);
        }
        catch (KafkaException failure) when (failure.IsRetriable)
        {
            return [];
        }
    }

    // Refused acknowledgements are normal here: the lock has ended, or the leader has changed. The records come again.
    private static async Task CommitAsync(ShareConsumer consumer)
    {
        try
        {
            await consumer.CommitAsync();
        }
        catch (KafkaException failure)
            when (failure.IsRetriable
                || failure.Code is ErrorCode.InvalidRecordState or ErrorCode.ShareSessionNotFound or ErrorCode.InvalidShareSessionEpoch
            ) { }
    }
}
