using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>Opens and closes a <see cref="Bank"/>, and compares its topics and accounts with the transfers that have committed.</summary>
internal sealed class Auditor(string database, KafkaClient client)
{
    private const int Partitions = 3;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async Task OpenAsync()
    {
        foreach (
            TopicCreation topic in await client.Admin.Topics.CreateAsync(
                [new("transfers", Partitions), new("receipts", Partitions), new("receipts.later", Partitions)],
                cancellation: Cancellation
            )
        )
            topic.ThrowIfFailed();
        await using BankDb db = BankDb.At(database);
        await db.Database.EnsureCreatedAsync(Cancellation);
        db.AddRange(Enumerable.Range(1, Account.Count).Select(static id => new Account { Id = id }));
        await db.SaveChangesAsync(Cancellation);
    }

    public async Task<int> CountCreditsAsync()
    {
        await using BankDb db = BankDb.At(database);
        return await db.Bookings.CountAsync(static booking => booking.IsCredit, Cancellation);
    }

    /// <summary>Ends the transfers, and waits until all is handled, or nothing has changed for some seconds.</summary>
    public async Task CloseAsync(int patienceSeconds)
    {
        await using BankDb db = BankDb.At(database);
        await db.Accounts.ExecuteUpdateAsync(static set => set.SetProperty(account => account.IsClosed, true), Cancellation);
        (int Unsent, long Lag, int Bookings) last = default;
        for (int unchanged = 0; unchanged < 4 * patienceSeconds && !(unchanged > 1 && last is (0, 0, _)); )
        {
            await Task.Delay(250, Cancellation);
            var now = (
                await db.Set<KafkaOutboxRecord>()
                    .CountAsync(row => row.Batch <= 0 || db.Set<KafkaOutboxRelay>().Any(relay => relay.Batch == row.Batch), Cancellation),
                await LagAsync("crediting", "transfers")
                    + await LagAsync("confirming", "receipts")
                    + await LagAsync("confirming", "receipts.later"),
                await db.Bookings.CountAsync(Cancellation)
            );
            (unchanged, last) = (now == last ? unchanged + 1 : 0, now);
        }
    }

    /// <summary>Returns what is wrong, with one example of each kind.</summary>
    public async Task<List<string>> AuditAsync()
    {
        await using BankDb db = BankDb.At(database);
        Dictionary<Guid, Transfer> committed = await db.Transfers.ToDictionaryAsync(static transfer => transfer.Id, Cancellation);
        List<Booking> bookings = await db.Bookings.OrderBy(static booking => booking.Id).ToListAsync(Cancellation);
        List<string> findings = [];
        Compare("sent", await ReadAsync("transfers"), isOrdered: true);
        Compare(
            "credited",
            [.. bookings.Where(static booking => booking.IsCredit).Select(static booking => booking.TransferId)],
            isOrdered: true
        );
        Compare("receipted", await ReadAsync("receipts"), isOrdered: false);
        Compare(
            "confirmed",
            [.. bookings.Where(static booking => !booking.IsCredit).Select(static booking => booking.TransferId)],
            isOrdered: false
        );
        Report(
            "wrong balance",
            from account in await db.Accounts.ToListAsync(Cancellation)
            let exact = committed.Values.Sum(transfer =>
                (transfer.To == account.Id ? transfer.Amount : 0L) - (transfer.From == account.Id ? transfer.Amount : 0)
            )
            where account.Balance != exact
            select $"account {account.Id} has {account.Balance}, not {exact}"
        );
        return findings;

        void Compare(string step, List<Guid> seen, bool isOrdered)
        {
            Report($"never {step}", committed.Keys.Except(seen).Select(id => committed[id]));
            Report($"{step} twice", seen.CountBy(static id => id).Where(static each => each.Value > 1));
            Report($"{step} although rolled back", seen.Except(committed.Keys));
            if (isOrdered)
                Report(
                    $"{step} out of order",
                    seen.Distinct()
                        .Where(committed.ContainsKey)
                        .Select(id => committed[id])
                        .GroupBy(static transfer => transfer.From)
                        .SelectMany(static account => account.Zip(account.Skip(1)))
                        .Where(static pair => pair.First.Sequence > pair.Second.Sequence)
                );
        }

        void Report<T>(string kind, IEnumerable<T> cases)
        {
            if (cases.ToList() is [var first, ..] all)
                findings.Add($"{kind}: {all.Count}, such as {first}");
        }
    }

    private static TopicPartition[] PartitionsOf(string topic) =>
        [.. Enumerable.Range(0, Partitions).Select(number => new TopicPartition(topic, number))];

    private Task<IReadOnlyList<ListedOffset>> EndsAsync(string topic) =>
        client.Admin.Partitions.ListOffsetsAsync(PartitionsOf(topic), OffsetSpec.Latest, cancellation: Cancellation);

    private async Task<long> LagAsync(string group, string topic) =>
        (await EndsAsync(topic)).Sum(static end => end.Offset)
        - (await client.Admin.Groups.OffsetsAsync(group, PartitionsOf(topic), Cancellation)).Sum(static offset =>
            Math.Max(0, offset.Offset)
        );

    private async Task<List<Guid>> ReadAsync(string topic)
    {
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest }
        );
        consumer.Assign(PartitionsOf(topic));
        IReadOnlyList<ListedOffset> ends = await EndsAsync(topic);
        List<Guid> ids = [];
        while (!ends.All(end => consumer.Position(end.Partition) >= end.Offset))
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Cancellation))
                ids.Add(JsonSerializer.Deserialize<Transfer>(record.Value.Span, JsonSerializerOptions.Web)!.Id);
        }

        return ids;
    }
}
