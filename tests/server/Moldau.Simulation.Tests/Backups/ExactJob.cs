using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Copies the first partition of a topic to that of another, exactly once.</summary>
internal sealed record ExactJob(string From, string To)
{
    private string Name => $"{From}-to-{To}";

    private TopicPartition Input => new(From, 0);

    /// <summary>Runs until its process ends.</summary>
    public async Task RunAsync(SimulatedProcess process, KafkaClient client)
    {
        while (true)
        {
            try
            {
                await RunOnceAsync(process, client);
            }
            catch (KafkaException)
            {
                await process.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
            }
        }
    }

    /// <summary>
    /// Checks that the results are those of the inputs below the committed offset, so that the job goes on with exact totals.
    /// </summary>
    public async Task CheckAsync(SimulatedWorld world, SavedCluster restored)
    {
        long offset = await ManagedClient.AskAsync(world.Driver, () => OffsetAsync(restored.Client));
        string?[] inputs = [.. (await restored.ReadAsync(From)).Where(each => each.Offset < offset).Select(static each => each.Value)],
            results = [.. (await restored.ReadAsync(To)).Select(static each => each.Value)];
        if (!inputs.SequenceEqual(results))
            throw new BrokenPromiseException($"{Name} is cut: it resumes after {inputs.Length} inputs, and has {results.Length} results");
    }

    private async Task<long> OffsetAsync(KafkaClient client) =>
        (await client.Admin.Groups.StableOffsetsAsync(Name, [Input])).Select(static each => each.Offset).Append(0).Max();

    private async Task RunOnceAsync(SimulatedProcess process, KafkaClient client)
    {
        await using var producer = new Producer(
            client,
            new ProducerOptions
            {
                TransactionalId = Name,
                DeliveryTimeout = ManagedClient.Patience,
                BlockTimeout = ManagedClient.Patience,
            }
        );
        // Ends the transaction of the producer before.
        Transaction transaction = await producer.BeginTransactionAsync();
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions
            {
                GroupId = Name,
                AutoCommit = false,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        );
        consumer.Assign([Input]);
        consumer.Seek(Input, await OffsetAsync(client));
        for (; ; await process.Scheduler.Delay(TimeSpan.FromMilliseconds(process.Random.Below(300))))
        {
            (long Offset, string Value)[] records =
            [
                .. (await ManagedClient.PollAsync(consumer, TimeSpan.FromSeconds(1))).Select(static each =>
                    (each.Offset, Encoding.UTF8.GetString(each.Value.Span).Trim())
                ),
            ];
            if (records.Length == 0)
                continue;
            foreach ((_, string value) in records)
                await transaction.EnqueueAsync(SavedCluster.RecordOf(To, 0, "k", value));
            await transaction.AddOffsetsAsync(consumer, [new CommittedOffset(Input, records[^1].Offset + 1)]);
            await transaction.CommitAsync();
            transaction = await producer.BeginTransactionAsync();
        }
    }
}
