using System.Collections.Immutable;

namespace Moldau.Registry.State;

/// <summary>Finds schemas by id, by content and by those that use them. Each context has ids of its own.</summary>
internal sealed class SchemaIndex
{
    private static readonly ImmutableHashSet<SchemaEntry> NoUsers = ImmutableHashSet.Create<SchemaEntry>(
        ReferenceEqualityComparer.Instance
    );
    private static readonly ImmutableSortedDictionary<string, int> NoIds = ImmutableSortedDictionary.Create<string, int>(
        StringComparer.Ordinal
    );

    private ImmutableDictionary<(string Context, int Id), ImmutableList<SchemaEntry>> byId = [];
    private ImmutableDictionary<(string Context, string Guid), int> ids = [];
    private ImmutableDictionary<(string Subject, int Version), ImmutableHashSet<SchemaEntry>> users = [];
    private ImmutableSortedDictionary<string, int> lastIds = NoIds;

    // The last ids that have a record of their own.
    private ImmutableSortedDictionary<string, int> recordedIds = NoIds;

    /// <summary>Gets the contexts that have given out ids.</summary>
    public IEnumerable<string> Contexts => lastIds.Keys;

    public SchemaIndex Copy() => (SchemaIndex)MemberwiseClone();

    public void Add(SchemaEntry entry)
    {
        string context = entry.Subject.Context;
        byId = byId.SetItem((context, entry.Id), byId.GetValueOrDefault((context, entry.Id), []).Add(entry));
        ids = ids.SetItem((context, entry.Content.Guid), entry.Id);
        Reserve(context, entry.Id);
        foreach ((string, int) used in UsedBy(entry))
            users = users.SetItem(used, users.GetValueOrDefault(used, NoUsers).Add(entry));
    }

    public void Remove(SchemaEntry entry)
    {
        string context = entry.Subject.Context;
        ImmutableList<SchemaEntry> entries = byId[(context, entry.Id)].Remove(entry, ReferenceEqualityComparer.Instance);
        byId = entries.IsEmpty ? byId.Remove((context, entry.Id)) : byId.SetItem((context, entry.Id), entries);
        // An import can give the same content a second id.
        if (FindId(context, entry.Content.Guid) == entry.Id && !entries.Exists(other => other.Content.Guid == entry.Content.Guid))
            ids = ids.Remove((context, entry.Content.Guid));
        foreach ((string, int) used in UsedBy(entry))
        {
            ImmutableHashSet<SchemaEntry> others = users[used].Remove(entry);
            users = others.IsEmpty ? users.Remove(used) : users.SetItem(used, others);
        }
    }

    /// <summary>Applies the record with the last id of a context; 0 for its tombstone.</summary>
    public void RecordLastId(string context, int id)
    {
        recordedIds = recordedIds.SetItem(context, id);
        Reserve(context, id);
    }

    /// <summary>Takes over the last ids of another index.</summary>
    public void KeepIdsOf(SchemaIndex earlier)
    {
        foreach ((string context, int id) in earlier.lastIds)
            Reserve(context, id);
    }

    /// <summary>Returns the last ids, by context, of which no record would be left after compaction.</summary>
    public IEnumerable<KeyValuePair<string, int>> FindUnrecordedIds() =>
        lastIds.Where(last => last.Value > recordedIds.GetValueOrDefault(last.Key) && !byId.ContainsKey((last.Key, last.Value)));

    /// <summary>Returns the next id of a context. Ids of deleted schemas are not given out again.</summary>
    /// <exception cref="RegistryException">An import has brought the largest id.</exception>
    public int NextId(string context) =>
        lastIds.GetValueOrDefault(context) is var last and < int.MaxValue
            ? last + 1
            : throw RegistryException.NotPermitted($"No ids are left in context :{context}:");

    public int LastId(string context) => Math.Max(1, lastIds.GetValueOrDefault(context));

    /// <summary>Returns all versions with an id, also deleted ones.</summary>
    public IReadOnlyList<SchemaEntry> Find(string context, int id) => byId.GetValueOrDefault((context, id), []);

    /// <summary>Returns the id of a content; null if the context does not have it.</summary>
    public int? FindId(string context, string guid) => ids.TryGetValue((context, guid), out int id) ? id : null;

    /// <summary>Returns the id of a schema; null if the context does not have it.</summary>
    public int? FindId(string context, SchemaContent content) =>
        // The same text can be a schema in two languages.
        FindId(context, content.Guid) is { } id
        && byId[(context, id)][0].Content.Type == content.Type
            ? id
            : null;

    public string? FindText(string context, int id) => byId.GetValueOrDefault((context, id))?[0].Content.Text;

    /// <summary>Returns the schemas that use a version.</summary>
    public IEnumerable<SchemaEntry> FindUsers(SubjectName subject, int version, bool includeDeleted) =>
        users.GetValueOrDefault((subject.FullName, version), NoUsers).Where(entry => includeDeleted || !entry.IsDeleted);

    private void Reserve(string context, int id) => lastIds = lastIds.SetItem(context, Math.Max(id, lastIds.GetValueOrDefault(context)));

    private static IEnumerable<(string, int)> UsedBy(SchemaEntry entry) =>
        entry.Content.References.Select(reference => (entry.Subject.Find(reference.Subject).FullName, reference.Version)).Distinct();
}
