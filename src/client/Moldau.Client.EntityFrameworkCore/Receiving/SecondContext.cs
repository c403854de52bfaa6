using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>Represents one lease of a context that a handler uses beside that of the inbox. Like the context, not thread-safe.</summary>
/// <param name="db">The context.</param>
/// <param name="isTwin">Whether it has the type and the database of the inbox's context, which could therefore have made its changes.</param>
internal sealed class SecondContext(DbContext db, bool isTwin)
{
    private readonly DbContextId lease = db.ContextId;

    // Unlike ChangeTracker, it also works while the context returns to its pool.
    private readonly IUpdateAdapter tracker = db.GetService<IUpdateAdapterFactory>().Create();
    private List<(object Entity, EntityState State)>? discarded;

    public DbContext Db => db;

    public bool IsTwin => isTwin;

    public bool IsDisposed => discarded is not null;

    /// <summary>Gets or sets whether the events of the context have shown a change since its last save.</summary>
    public bool IsChanged { get; set; }

    /// <summary>Gets or sets whether the handler has called <c>SaveChanges</c>, and so does not count on the inbox to do that.</summary>
    public bool WasSaved { get; set; }

    /// <summary>Notes the unsaved changes. A changed property raises no event until somebody looks for it, and this is the last chance.</summary>
    public void OnDisposing() => discarded ??= FindChanges();

    /// <summary>Returns the unsaved changes; null if the context may be another thread's, because it is of another type or back in its pool.</summary>
    public List<(object Entity, EntityState State)>? TryListUnsaved() => discarded ?? (isTwin && IsLeased() ? FindChanges() : null);

    private bool IsLeased()
    {
        try
        {
            return db.ContextId == lease && db.Database is not null;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    private List<(object Entity, EntityState State)> FindChanges()
    {
        try
        {
            tracker.DetectChanges();
        }
        catch (InvalidOperationException)
        {
            // An invalid change, as that of a key, must not fail the disposal.
            return [(db, EntityState.Modified)];
        }

        return
        [
            .. tracker
                .Entries.Where(static entry => entry.EntityState != EntityState.Unchanged)
                .Select(static entry => (entry.ToEntityEntry().Entity, entry.EntityState)),
        ];
    }
}
