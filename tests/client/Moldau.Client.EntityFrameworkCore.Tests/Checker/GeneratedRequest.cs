using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Producing;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>Represents a request that changes a row and adds a record, in one of the ways in which people write that.</summary>
internal sealed class GeneratedRequest(int number, Random random)
{
    public const int Items = 3;

    private static readonly AsyncLocal<GeneratedRequest?> OfFlow = new();

    private readonly Boundary boundary = (Boundary)random.Next(3);
    private readonly Style style = (Style)random.Next(6);
    private readonly Mishap mishap = (Mishap)Math.Max(0, random.Next(-2, 7));
    private readonly Repetition repetition = (Repetition)random.Next(3);
    private readonly bool injectsOutbox = random.Next(3) == 0;
    private readonly Stock stock = new() { Id = random.Next(Items) + 1, Request = number };
    private readonly Guid messageId = Guid.NewGuid();
    private Action? onSaving;
    private bool hasHappened;

    private enum Boundary
    {
        None,
        Transaction,
        TransactionScope,
    }

    private enum Style
    {
        Save,
        SynchronousSave,
        AcceptLater,
        Interceptor,
        ExecuteUpdate,
        PlainTransaction,
    }

    private enum Mishap
    {
        None,
        FailureAfterAdd,
        CancelledSave,
        FailingInterceptor,
        FailedCommit,
        LostCommitResponse,
        Rollback,
    }

    private enum Repetition
    {
        AfterClear,
        SameMessageId,
        Naive,
    }

    public static GeneratedRequest? Current => OfFlow.Value;

    public static IInterceptor[] Interceptors { get; } =
    [
        new DomainEvents(),
        new CommitFaults
        {
            Before = static _ => FailAsync(Mishap.FailedCommit),
            // Without a message id, nothing can tell the application that its first attempt has committed.
            After = static _ => Current?.repetition == Repetition.SameMessageId ? FailAsync(Mishap.LostCommitResponse) : Task.CompletedTask,
        },
    ];

    public bool IsReported { get; set; }

    /// <summary>Gets whether the request never saves its record, so that only a report can be expected.</summary>
    public bool IsMistaken { get; private set; }

    public override string ToString() => $"request {number}: {boundary}, {style}, {mishap}, {repetition}, injected: {injectsOutbox}";

    public async Task RunAsync(IServiceProvider services)
    {
        OfFlow.Value = this;
        await using AsyncServiceScope scope = services.CreateAsyncScope();
        DbContext? second = scope.ServiceProvider.GetService<DbContext>();
        DbContext db = second ?? scope.ServiceProvider.GetRequiredService<WarehouseDb>();
        // Mistakes are made only without mishaps, which would be reports of their own.
        bool injects = injectsOutbox && (second is null || mishap == Mishap.None);
        IOutbox outbox = injects ? scope.ServiceProvider.GetRequiredService<IOutbox>() : db.GetOutbox();
        bool saves = style < Style.ExecuteUpdate || (boundary != Boundary.Transaction && mishap != Mishap.None);
        IsMistaken = (injects && second is not null) || (!saves && boundary != Boundary.Transaction);
        for (bool isFirst = true; ; isFirst = false)
        {
            try
            {
                await db.Database.CreateExecutionStrategy().ExecuteAsync(() => AttemptAsync(db, outbox, saves));
                return;
            }
            catch (Exception e) when (IsExpectedRefusal(e))
            {
                return;
            }
            catch (Exception) when (hasHappened && isFirst)
            {
                // The application's own retry.
            }
        }
    }

    private static Task FailAsync(Mishap when) => Current?.Happens(when) == true ? throw CommitFaults.LostResponse() : Task.CompletedTask;

    private bool Happens(Mishap when) => mishap == when && !hasHappened && (hasHappened = true);

    private bool IsExpectedRefusal(Exception e) =>
        hasHappened
        && (
            repetition == Repetition.Naive
                ? e.Message.Contains("still has an unsaved record", StringComparison.Ordinal)
                : mishap == Mishap.LostCommitResponse
                    && e.GetBaseException() is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation }
        );

    private async Task AttemptAsync(DbContext db, IOutbox outbox, bool saves)
    {
        if (repetition == Repetition.AfterClear)
            db.ChangeTracker.Clear();
        var readCommitted = new TransactionOptions { IsolationLevel = IsolationLevel.ReadCommitted };
        using TransactionScope? ambient =
            boundary == Boundary.TransactionScope
                ? new(TransactionScopeOption.Required, readCommitted, TransactionScopeAsyncFlowOption.Enabled)
                : null;
        await using IDbContextTransaction? transaction =
            boundary == Boundary.Transaction ? await db.Database.BeginTransactionAsync() : null;
        await ChangeAsync(db, saves);
        var record = new ProducerRecord<string, StockChange>($"{stock.Id}", new(stock.Id, number)) { Topic = "stock" };
        Guid? id = repetition == Repetition.SameMessageId ? messageId : null;
        if (style == Style.PlainTransaction && transaction is not null)
            await outbox.AddAsync(transaction.GetDbTransaction(), record, messageId: id);
        else if (style == Style.Interceptor)
            onSaving = () => outbox.Add(record, messageId: id);
        else
            outbox.Add(record, messageId: id);
        // Outside a transaction and a strategy, a loop that adds twice before it saves has added two records.
        if (boundary != Boundary.None || ExecutionStrategy.Current is not null)
            await FailAsync(Mishap.FailureAfterAdd);
        if (style == Style.SynchronousSave)
            db.SaveChanges();
        else if (saves)
            await db.SaveChangesAsync(style != Style.AcceptLater, new CancellationToken(Happens(Mishap.CancelledSave)));
        if (Happens(Mishap.Rollback))
            return;
        if (ambient is not null)
            await FailAsync(Mishap.FailedCommit);
        await (transaction?.CommitAsync() ?? Task.CompletedTask);
        ambient?.Complete();
        if (style == Style.AcceptLater)
            db.ChangeTracker.AcceptAllChanges();
    }

    private async Task ChangeAsync(DbContext db, bool isTracked)
    {
        if (isTracked)
            db.Update(stock);
        else
            await db.Set<Stock>()
                .IgnoreQueryFilters()
                .Where(row => row.Id == stock.Id)
                .ExecuteUpdateAsync(set => set.SetProperty(row => row.Request, stock.Request));
    }

    private sealed class DomainEvents : SaveChangesInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        )
        {
            Current?.onSaving?.Invoke();
            await FailAsync(Mishap.FailingInterceptor);
            return result;
        }
    }
}
