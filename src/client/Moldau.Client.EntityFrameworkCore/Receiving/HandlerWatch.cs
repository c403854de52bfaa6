using System.Collections.Concurrent;
using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Watches the contexts that one call of a handler uses. Changes in a second context are outside the inbox's transaction: they are
/// repeated if it saves them, and lost if it does not. Thread-safe.
/// </summary>
internal sealed partial class HandlerWatch(Inbox inbox, DbContext own) : IDisposable
{
    private static readonly AsyncLocal<HandlerWatch?> OfFlow = new();

    private readonly ConcurrentDictionary<DbContextId, SecondContext> others = [];
    private volatile DbTransaction? transaction;
    private volatile InboxException? refusal;
    private bool hasOwnWritten;

    public static HandlerWatch? Current
    {
        get => OfFlow.Value;
        set => OfFlow.Value = value;
    }

    /// <summary>Gets the SQL of the last command of the inbox's context.</summary>
    public string LastCommand { get; private set; } = "";

    public bool HasCommandFailed { get; private set; }

    /// <summary>Gets the watch for waits of the inbox's context; null unless the database is PostgreSQL.</summary>
    public LockWatch? Locks { get; } = Database.IsPostgres(own) ? new LockWatch(inbox.Parts) : null;

    /// <summary>Gets whether the last command writes or locks, and so can also be slow because of the disk or a replica.</summary>
    public bool IsLastCommandLocking => Locking().IsMatch(LastCommand);

    // A context remembers for a second that nobody listens to its commands, also when a pool passes it on to a handler.
    public static bool Needs(string name) =>
        name == RelationalEventId.CommandExecuting.Name
        || name == RelationalEventId.CommandExecuted.Name
        || name == RelationalEventId.CommandError.Name
        || ((name == CoreEventId.StartedTracking.Name || name == CoreEventId.StateChanged.Name) && Current is not null);

    /// <exception cref="InboxException">The handler has changed the database through a second context.</exception>
    public async Task RunAsync(Func<Task> handle)
    {
        transaction = inbox.Options.AllowsOtherContexts ? null : own.Database.CurrentTransaction!.GetDbTransaction();
        try
        {
            await handle();
            foreach ((_, SecondContext other) in others)
                CheckUnsaved(other);
        }
        catch (Exception) when (refusal is not null)
        {
            // Thrown below, as also if the handler has caught or wrapped it.
        }
        finally
        {
            transaction = null;
        }

        if (refusal is not null)
            throw refusal;
    }

    public void Observe(DbContext db, EventData data)
    {
        CommandEventData? command = data.EventId == RelationalEventId.CommandExecuting ? data as CommandEventData : null;
        if (db == own)
            ObserveOwn(data, command);
        else if (data.EventId == CoreEventId.ContextDisposed)
            OnDisposing(db);
        else if (transaction is not null)
            ObserveOther(db, data, command);
    }

    /// <summary>Notes that a context is being disposed, or returns to its pool.</summary>
    public void OnDisposing(DbContext db)
    {
        if (transaction is not null && others.TryGetValue(db.ContextId, out SecondContext? other))
            other.OnDisposing();
    }

    public void Dispose() => Locks?.Dispose();

    [GeneratedRegex(@"\b(INSERT|(?<!(FOR|KEY)\s+)UPDATE|DELETE|MERGE|TRUNCATE)\s", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Writing();

    [GeneratedRegex(@"\b(INSERT|UPDATE|DELETE|MERGE|TRUNCATE|SHARE|LOCK|CALL)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Locking();

    private static bool Writes(CommandEventData? command) =>
        command is { CommandSource: not CommandSource.LinqQuery } && Writing().IsMatch(command.Command.CommandText);

    private static bool HasOneWriter(DbContext db) => db.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    private void ObserveOwn(EventData data, CommandEventData? command)
    {
        // The outbox checks the session after the event of a save's command, which must remain the last one.
        if (data is CommandEventData { CommandSource: CommandSource.Unknown })
            return;
        if (command is not null)
        {
            LastCommand = command.Command.CommandText;
            hasOwnWritten = hasOwnWritten || (transaction is not null && Writes(command));
            Locks?.OnExecuting();
        }
        else if (data is CommandEndEventData)
        {
            HasCommandFailed |= data is CommandErrorEventData;
            // A save goes on while its results are read.
            if (data is not CommandExecutedEventData { CommandSource: CommandSource.SaveChanges })
                Locks?.OnEnded();
        }
    }

    private void ObserveOther(DbContext db, EventData data, CommandEventData? command)
    {
        bool saves = data.EventId == CoreEventId.SaveChangesStarting;
        if (data is EntityEntryEventData { EntityEntry.State: var state })
        {
            SecondContext other = others.GetOrAdd(db.ContextId, _ => new SecondContext(db, IsTwin(db)));
            // An entity that is loaded later does not settle the earlier changes, as a save does.
            bool staysChanged = data.EventId == CoreEventId.StartedTracking && other.IsChanged;
            other.IsChanged = staysChanged || state is not (EntityState.Unchanged or EntityState.Detached);
        }
        else if (saves && others.TryGetValue(db.ContextId, out SecondContext? saved))
            saved.WasSaved = true;

        // A write may be deliberate. With SQLite it would wait for the inbox's lock, so a save is refused before its first command.
        bool writes = saves ? db.ChangeTracker.HasChanges() : Writes(command);
        if (writes && db.Database.IsRelational() && db.Database.CurrentTransaction?.GetDbTransaction() != transaction)
            Object(db, "writes outside the inbox's transaction, which a retry would repeat,", HasOneWriter(db) && IsTwin(db));
    }

    private void CheckUnsaved(SecondContext other)
    {
        const string What = "leaves changes that nobody saves";
        if (other.TryListUnsaved() is not { } unsaved)
        {
            if (other.IsChanged)
                Object(other.Db, What, refuses: false);
            return;
        }

        if (unsaved.Count == 0)
            return;
        // An entity that was loaded there and attached here is saved.
        var tracked = own.ChangeTracker.Entries().Select(static entry => entry.Entity).ToHashSet(ReferenceEqualityComparer.Instance);
        unsaved.RemoveAll(change => tracked.Contains(change.Entity));
        if (unsaved.Count == 0)
            return;
        // Loaded entities can serve as a scratch copy for a result that the handler saves in the right context.
        bool mayBeScratch =
            unsaved.TrueForAll(static change => change.State == EntityState.Modified) && (hasOwnWritten || own.ChangeTracker.HasChanges());
        Object(other.Db, What, refuses: other.IsTwin && !(other.IsDisposed && (other.WasSaved || mayBeScratch)));
    }

    // Another database cannot take part in the transaction, so that its changes are an effect like any other outside the database.
    private bool IsTwin(DbContext db) =>
        inbox.Parts.Database.ContextType.IsInstanceOfType(db)
        && db.Database.IsRelational()
        && ConnectionStrings.AddressOf(db.Database.GetDbConnection()) == ConnectionStrings.AddressOf(own.Database.GetDbConnection());

    private void Object(DbContext db, string what, bool refuses)
    {
        string name = inbox.Parts.Database.Name;
        string problem =
            $"the handler of group '{inbox.Group}' {what} in a second context ({db.GetType().Name}). Use the {name} of the handler's scope instead of a factory or a new scope, and register its interfaces with AddScoped<IYours>(services => services.GetRequiredService<{name}>()). If this is intended, set InboxOptions.AllowsOtherContexts";
        if (refuses)
            throw refusal = new InboxException(problem);
        inbox.Parts.WarnOnce(problem);
    }
}
