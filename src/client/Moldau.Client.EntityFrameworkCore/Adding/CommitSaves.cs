using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Represents the saves with which a commit writes the records that are left. They accept no changes, so each of them has to leave out what
/// the earlier ones have written. Not thread-safe.
/// </summary>
internal sealed class CommitSaves(IUpdateAdapter tracker) : IDisposable
{
    private const int SavesMax = 10;

    private readonly HashSet<IUpdateEntry> written = [];
    private readonly List<(IUpdateEntry Entry, IProperty Property, object? Value)> generated = [];
    private int saves;
    private bool isOver;

    /// <summary>Returns whether the context has changes that no save has written.</summary>
    /// <exception cref="InvalidOperationException">It still has some after <see cref="SavesMax"/> saves.</exception>
    public bool NeedsAnother()
    {
        generated.Clear();
        generated.AddRange(
            from entry in written
            from property in entry.EntityType.GetProperties()
            where entry.HasStoreGeneratedValue(property)
            select (entry, property, entry.GetCurrentValue(property))
        );
        tracker.DetectChanges();
        if (tracker.Entries.FirstOrDefault(entry => entry.EntityState != EntityState.Unchanged && !written.Contains(entry)) is not { } open)
            return false;
        return ++saves <= SavesMax
            ? true
            : throw new InvalidOperationException(
                $"the transaction is not committed: after {SavesMax} saves the context has another unsaved {open.EntityType.DisplayName()}, which a SavedChanges interceptor or handler adds each time. Add records in SavingChanges, and only for new events"
            );
    }

    /// <summary>Returns the entries of a save that no earlier one has written.</summary>
    public IList<IUpdateEntry> Unwritten(IList<IUpdateEntry> entries)
    {
        if (isOver)
            return entries;
        // EF Core begins each save by dropping the ids that the database has generated for entries that are not accepted yet.
        foreach ((IUpdateEntry entry, IProperty property, object? value) in generated)
            entry.SetStoreGeneratedValue(property, value, setModified: false);
        return [.. entries.Where(written.Add)];
    }

    public void Dispose() => isOver = true;
}
