using System.Collections.Frozen;
using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Moldau.Client.EntityFrameworkCore.Adding;
using Moldau.Client.EntityFrameworkCore.Receiving;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>
/// Passes the diagnostic events of EF Core to <see cref="PendingRecords"/> and <see cref="HandlerWatch"/>. Unlike an interceptor, this
/// reaches every context of the process, regardless of how its options were built. Thread-safe.
/// </summary>
internal sealed class ContextEvents : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private static readonly Lazy<IDisposable> Subscription = new(static () =>
        DiagnosticListener.AllListeners.Subscribe(new ContextEvents())
    );

    private static readonly FrozenDictionary<string, Action<PendingRecords>> OfOutbox = new Dictionary<string, Action<PendingRecords>>
    {
        [CoreEventId.SaveChangesStarting.Name!] = static pending => pending.OnSaving(),
        [CoreEventId.SaveChangesCanceled.Name!] = static pending => pending.OnSaveFailed(),
        [CoreEventId.ContextDisposed.Name!] = static pending => pending.End(),
        [RelationalEventId.TransactionStarted.Name!] = static pending => pending.OnBegun(),
        [RelationalEventId.TransactionCommitted.Name!] = static pending => pending.OnCommitted(),
        [RelationalEventId.TransactionRolledBack.Name!] = static pending => pending.OnRolledBack(),
        [RelationalEventId.RolledBackToTransactionSavepoint.Name!] = static pending => pending.OnRolledBackToSavepoint(),
    }.ToFrozenDictionary();

    /// <summary>Subscribes, once for the process.</summary>
    public static void Observe() => _ = Subscription.Value;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == DbLoggerCategory.Name)
            value.Subscribe(this, static name => OfOutbox.ContainsKey(name) || HandlerWatch.Needs(name));
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        DbContext? db = (value.Value as DbContextEventData)?.Context ?? (value.Value as EntityEntryEventData)?.EntityEntry.Context;
        if (db is null)
            return;
        if (OfOutbox.TryGetValue(value.Key, out Action<PendingRecords>? notify) && PendingRecords.Find(db) is { } pending)
            notify(pending);
        HandlerWatch.Current?.Observe(db, (EventData)value.Value!);
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }
}
