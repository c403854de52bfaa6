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
internal sealed partial class HandlerWatch(Inbox inbox, DbContext own)
{
    private static readonly AsyncLocal<HandlerWatch?> OfFlow = new();

    private readonly ConcurrentDictionary<DbContextId, (DbContext Db, bool IsChanged)> others = [];
    private volatile DbTransaction? transaction;
    private volatile InboxException? refusal;

    public static HandlerWatch? Current
    {
        get => OfFlow.Value;
        set => OfFlow.Value = value;
    }

    /// <summary>Gets the SQL of the last command of the inbox's context.</summary>
    public string LastCommand { get; private set; } = "";

    public bool HasCommandFailed { get; private set; }

    /// <summary>Gets whether the last command can wait for a locked row. A plain query in PostgreSQL cannot.</summary>
    public bool MayWaitForRows => !Database.IsPostgres(own) || Locking().IsMatch(LastCommand);

    // A context remembers for a second that nobody listens to its commands, also when a pool passes it on to a handler.
    public static bool Needs(string name) =>
        name == RelationalEventId.CommandExecuting.Name
        || name == RelationalEventId.CommandError.Name
        || ((name == CoreEventId.StartedTracking.Name || name == CoreEventId.StateChanged.Name) && Current is not null);

    /// <exception cref="InboxException">The handler has changed the database through a second context.</exception>
    public async Task RunAsync(Func<Task> handle)
    {
        transaction = inbox.Options.AllowsOtherContexts ? null : own.Database.CurrentTransaction!.GetDbTransaction();
        try
        {
            await handle();
            foreach ((DbContextId lease, (DbContext db, bool isChanged)) in others)
                CheckUnsaved(lease, db, isChanged);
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
        {
            LastCommand = command?.Command.CommandText ?? LastCommand;
            HasCommandFailed |= data is CommandErrorEventData;
        }
        else if (transaction is not null && data.EventId != CoreEventId.ContextDisposed)
            ObserveOther(db, data, command);
        else if (transaction is not null && others.ContainsKey(db.ContextId))
            others[db.ContextId] = (db, DiscardsChanges(db));
    }

    [GeneratedRegex(@"\b(INSERT|(?<!(FOR|KEY)\s+)UPDATE|DELETE|MERGE|TRUNCATE)\s", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Writing();

    [GeneratedRegex(@"\b(INSERT|UPDATE|DELETE|MERGE|TRUNCATE|SHARE|LOCK|CALL)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Locking();

    // A changed property raises no event until somebody looks for changes, and the disposal is the last chance.
    private static bool DiscardsChanges(DbContext db)
    {
        try
        {
            return db.ChangeTracker.HasChanges();
        }
        catch (InvalidOperationException)
        {
            // An invalid change, as that of a key, must not fail the disposal.
            return true;
        }
    }

    private static bool HasOneWriter(DbContext db) => db.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    private void ObserveOther(DbContext db, EventData data, CommandEventData? command)
    {
        bool saves = data.EventId == CoreEventId.SaveChangesStarting;
        if (data is EntityEntryEventData { EntityEntry.State: var state })
        {
            // An entity that is loaded later does not settle the earlier changes, as a save does.
            bool staysChanged = data.EventId == CoreEventId.StartedTracking && others.GetValueOrDefault(db.ContextId).IsChanged;
            others[db.ContextId] = (db, staysChanged || state is not (EntityState.Unchanged or EntityState.Detached));
        }

        // A write may be deliberate. With SQLite it would wait for the inbox's lock, so a save is refused before its first command.
        bool writes = saves
            ? db.ChangeTracker.HasChanges()
            : command is { CommandSource: not CommandSource.LinqQuery } && Writing().IsMatch(command.Command.CommandText);
        if (writes && db.Database.IsRelational() && db.Database.CurrentTransaction?.GetDbTransaction() != transaction)
            Object(db, "writes outside the inbox's transaction, which a retry would repeat,", HasOneWriter(db) && IsTwin(db));
    }

    private void CheckUnsaved(DbContextId lease, DbContext db, bool wasChanged)
    {
        const string What = "leaves changes that nobody saves";
        try
        {
            // Other types may be singletons, which only their owner may touch.
            if (db.ContextId == lease && IsTwin(db))
            {
                if (db.ChangeTracker.HasChanges())
                    Object(db, What, refuses: true);
                return;
            }
        }
        catch (ObjectDisposedException)
        {
            // The handler may have discarded the changes on purpose.
        }

        if (wasChanged)
            Object(db, What, refuses: false);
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
