using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Moves amounts between three accounts, each of which is a partition. The records of a transaction add up to 0.</summary>
internal static class Transfers
{
    public const string Topic = "accounts";

    /// <summary>Creates the topic, and transfers until the task has ended that a function starts after the first transfer.</summary>
    public static async Task RunAsync(KafkaClient client, Func<Task> until, CancellationToken cancellation)
    {
        (await client.Admin.Topics.CreateAsync([new NewTopic(Topic, 3, 3)], cancellation: cancellation))[0].ThrowIfFailed();
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "teller" });
        Task? end = null;
        for (int amount = 1; end?.IsCompleted != true; amount++, end ??= until())
        {
            Transaction transaction = await producer.BeginTransactionAsync(cancellation: cancellation);
            await transaction.ProduceAsync(RecordOf(amount % 3, -amount), cancellation);
            await transaction.ProduceAsync(RecordOf((amount + 1) % 3, amount), cancellation);
            await transaction.CommitAsync(cancellation);
        }

        await end;
    }

    private static ProducerRecord RecordOf(int account, int amount) =>
        new(Topic, Encoding.UTF8.GetBytes(amount.ToString(CultureInfo.InvariantCulture))) { Partition = account };
}
