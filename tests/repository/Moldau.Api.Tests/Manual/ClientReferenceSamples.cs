using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/reference/client.md.</summary>
internal static class ClientReferenceSamples
{
    public static async Task ChooseOffsetsAsync(
        Producer producer,
        Consumer consumer,
        ProducerRecord result,
        TopicPartition partition,
        long firstKept
    )
    {
        await using Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.EnqueueAsync(result);
        await transaction.AddOffsetsAsync(consumer, [new CommittedOffset(partition, firstKept, Metadata: "any text")]);
        await transaction.CommitAsync();
    }
}
