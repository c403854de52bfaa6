using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <param name="IsHurried">Whether the bank runs for seconds in a test's process, so that rare events have to be frequent.</param>
internal sealed record BankSetup(string Database, string Brokers, bool IsHurried = false, PlantedBug Bug = PlantedBug.None);

/// <summary>
/// Represents an instance of a bank. Tellers debit accounts and send the transfers. One worker credits them in order and schedules receipts,
/// and another confirms those in batches, with a retry topic. Transactions roll back, commit late, and lose the responses to their commits.
/// </summary>
internal sealed class Bank : IAsyncDisposable
{
    private readonly CancellationTokenSource closing = new();
    private readonly BankSetup setup;
    private readonly IHost host;
    private Task tellers = Task.CompletedTask;

    private Bank(BankSetup setup)
    {
        this.setup = setup;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([
            new("ConnectionStrings:kafka", setup.Brokers),
            new("Kafka:session.timeout.ms", "6000"),
            new("Kafka:heartbeat.interval.ms", "1000"),
        ]);
        if (!setup.IsHurried)
            builder
                .Logging.AddSimpleConsole(static console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss "))
                .AddFilter("Microsoft", LogLevel.Critical);
        var faults = new CommitFaults
        {
            After = _ =>
                !Rarely() ? Task.CompletedTask : throw (Random.Shared.Next(8) == 0 ? CommitFaults.LostResponse() : new IOException("lost")),
        };
        builder.Services.AddSingleton(this);
        builder.Services.AddDbContextPool<BankDb>(db =>
            db.UseNpgsql($"{setup.Database};Maximum Pool Size=20", static npgsql => npgsql.EnableRetryOnFailure())
                .AddInterceptors(faults, new BugPlanter(setup.Bug))
        );
        var inbox = new InboxOptions { PruneInterval = TimeSpan.FromSeconds(2) };
        TimeSpan soon = TimeSpan.FromMilliseconds(20);
        builder
            .AddKafka("kafka")
            .UseJson(JsonSerializerOptions.Web)
            .AddOutbox<BankDb>(new OutboxOptions { LeaseTime = TimeSpan.FromSeconds(3), KeepSentFor = TimeSpan.FromSeconds(10) })
            .AddWorker<int, Transfer, Crediting>("transfers", "crediting", worker =>
                worker.InParallel(4).Retry(1000, soon).WithInbox<BankDb>(inbox)
            )
            .AddBatchWorker<int, Transfer, Confirming>("receipts", "confirming", 20, worker =>
                worker
                    .InParallel(2)
                    .PauseOn<IOException>()
                    .Retry(0, soon)
                    .RetryTopic("receipts.later", TimeSpan.FromMilliseconds(500))
                    .WithInbox<BankDb>(inbox)
            );
        host = builder.Build();
    }

    public static async Task<Bank> StartAsync(BankSetup setup)
    {
        var bank = new Bank(setup);
        await bank.host.StartAsync();
        bank.tellers = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => bank.TellAsync()));
        return bank;
    }

    public async ValueTask DisposeAsync()
    {
        await closing.CancelAsync();
        await tellers;
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
        closing.Dispose();
    }

    private bool Rarely() => Random.Shared.Next(setup.IsHurried ? 8 : 30) == 0;

    private async Task TellAsync()
    {
        while (!closing.IsCancellationRequested)
        {
            await Task.Delay(Random.Shared.Next(setup.IsHurried ? 40 : 1000));
            await using AsyncServiceScope scope = host.Services.CreateAsyncScope();
            BankDb db = scope.ServiceProvider.GetRequiredService<BankDb>();
            try
            {
                if (
                    !await db
                        .Database.CreateExecutionStrategy()
                        .ExecuteAsync(() => TransferAsync(db, scope.ServiceProvider.GetRequiredService<Outbox>()))
                )
                    return;
            }
            catch (Exception)
            {
                // The table of transfers tells whether it has committed.
            }
        }
    }

    // Returns false if the bank is closed.
    private async Task<bool> TransferAsync(BankDb db, Outbox outbox)
    {
        db.ChangeTracker.Clear();
        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
        int from = Random.Shared.Next(Account.Count) + 1;
        Account account = (await db.Accounts.FromSql($"""SELECT * FROM "Accounts" WHERE "Id" = {from} FOR UPDATE""").ToListAsync())[0];
        if (account.IsClosed)
            return false;
        for (int count = Random.Shared.Next(3); count >= 0; count--)
        {
            var transfer = new Transfer(
                Guid.NewGuid(),
                from,
                Random.Shared.Next(Account.Count) + 1,
                Random.Shared.Next(1, 1000),
                ++account.Sequence
            );
            account.Balance -= transfer.Amount;
            db.Add(transfer);
            await AddAsync(outbox, transfer);
        }

        await db.SaveChangesAsync();
        if (Rarely())
            await Task.Delay(setup.IsHurried ? 300 : Random.Shared.Next(5000));
        if (!Rarely())
            await transaction.CommitAsync();
        return true;
    }

    private async Task AddAsync(Outbox outbox, Transfer transfer)
    {
        if (setup.Bug != PlantedBug.OutboxHasItsOwnTransaction)
        {
            outbox.Add("transfers", transfer.From, transfer);
            return;
        }

        await using AsyncServiceScope other = host.Services.CreateAsyncScope();
        other.ServiceProvider.GetRequiredService<Outbox>().Add("transfers", transfer.From, transfer);
        await other.ServiceProvider.GetRequiredService<BankDb>().SaveChangesAsync();
    }

    private sealed class Crediting(Bank bank, BankDb db, Outbox outbox) : IRecordHandler<int, Transfer>
    {
        public async Task HandleAsync(ConsumedRecord<int, Transfer> record, CancellationToken cancellation)
        {
            Transfer transfer = record.Value;
            await db
                .Accounts.Where(account => account.Id == transfer.To)
                .ExecuteUpdateAsync(
                    set => set.SetProperty(account => account.Balance, account => account.Balance + transfer.Amount),
                    cancellation
                );
            db.Add(new Booking(transfer.Id, IsCredit: true));
            outbox.Add("receipts", transfer.To, transfer, at: bank.Rarely() ? DateTimeOffset.UtcNow.AddSeconds(1) : null);
            if (bank.Rarely())
                throw new InvalidDataException("the credit fails");
        }
    }

    private sealed class Confirming(Bank bank, BankDb db) : IBatchHandler<int, Transfer>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<int, Transfer>> records, CancellationToken cancellation)
        {
            db.AddRange(records.Select(static record => new Booking(record.Value.Id, IsCredit: false)));
            return records.All(static record => record.Partition.Topic == "receipts") && bank.Rarely()
                ? throw new InvalidDataException("the confirmation fails")
                : Task.CompletedTask;
        }
    }
}
