using System.Text.Json;
using Moldau.Registry.Storage;

namespace Moldau.Registry.State;

/// <summary>Represents the content of the topic. Only <see cref="Replay"/> changes it.</summary>
internal sealed class RegistryState
{
    private readonly SortedDictionary<string, SortedDictionary<int, SchemaEntry>> subjects = new(StringComparer.Ordinal);
    private readonly SortedSet<string> contexts = new(StringComparer.Ordinal);
    private readonly KeyForms forms = new();

    public SchemaIndex Schemas { get; } = new();

    public SettingStore Settings { get; } = new();

    /// <summary>Gets the contexts other than the default one.</summary>
    public IReadOnlyCollection<string> Contexts => contexts;

    /// <summary>Gets all versions of all subjects, by their full names.</summary>
    public IEnumerable<SchemaEntry> AllVersions => subjects.Values.SelectMany(static versions => versions.Values);

    /// <summary>Applies a record.</summary>
    /// <returns>What is wrong with the record, which is then ignored; otherwise null.</returns>
    public string? Replay(RegistryRecord record)
    {
        try
        {
            // Other records concern features that this registry does not have.
            if (!KeyFormat.TryRead(record.Key, out RegistryKey? read))
                return null;
            RegistryKey key = read.Value;
            // Karapace deletes with an empty value instead of a tombstone.
            byte[]? value = record.Value is { Length: > 0 } ? record.Value : null;
            forms.Replay(key, record.Key, value is null);
            return value is null ? Remove(key) : Apply(key, value);
        }
        // The latter for text that is no valid Unicode.
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return error.Message;
        }
    }

    /// <summary>Returns the versions of a subject, also deleted ones, in ascending order.</summary>
    public IReadOnlyCollection<SchemaEntry> VersionsOf(SubjectName subject) =>
        subjects.TryGetValue(subject.FullName, out SortedDictionary<int, SchemaEntry>? versions) ? versions.Values : [];

    public SchemaEntry? Find(SubjectName subject, int version) => subjects.GetValueOrDefault(subject.FullName)?.GetValueOrDefault(version);

    /// <summary>Returns whether there are schemas in a subject, or in any subject of a context.</summary>
    public bool HasSubject(SubjectName subject, bool includeDeleted) =>
        (subject.IsContext ? AllVersions.Where(entry => entry.Subject.Context == subject.Context) : VersionsOf(subject)).Any(entry =>
            includeDeleted || !entry.IsDeleted
        );

    /// <summary>Returns the tombstones that delete a key.</summary>
    public IEnumerable<RegistryRecord> Delete(RegistryKey key) => forms.Delete(key);

    private string? Apply(RegistryKey key, byte[] value)
    {
        switch (key.Type)
        {
            case RegistryKeyType.Schema:
                return Register(SchemaFormat.Read(key, value));
            case RegistryKeyType.Config:
                Settings.SetConfig(key.Subject, SettingFormat.ReadConfig(value));
                break;
            case RegistryKeyType.Mode:
                Settings.SetMode(key.Subject, SettingFormat.ReadMode(value));
                break;
            case RegistryKeyType.Context:
                contexts.Add(key.Subject);
                break;
            case RegistryKeyType.DeleteSubject:
                DeleteVersions(SubjectName.Parse(key.Subject), SettingFormat.ReadVersion(value));
                break;
            case RegistryKeyType.ClearSubject:
                Clear(SubjectName.Parse(key.Subject));
                break;
        }

        return null;
    }

    private string? Remove(RegistryKey key)
    {
        switch (key.Type)
        {
            case RegistryKeyType.Schema:
                Remove(SubjectName.Parse(key.Subject), key.Version);
                break;
            case RegistryKeyType.Config:
                Settings.SetConfig(key.Subject, null);
                break;
            case RegistryKeyType.Mode:
                Settings.SetMode(key.Subject, null);
                break;
            case RegistryKeyType.Context:
                contexts.Remove(key.Subject);
                break;
        }

        return null;
    }

    private string? Register(SchemaEntry entry)
    {
        if (Schemas.FindText(entry.Subject.Context, entry.Id) is { } text && text != entry.Content.Text)
            return $"version {entry.Version} of '{entry.Subject}' has the id {entry.Id}, which another schema has";
        Remove(entry.Subject, entry.Version);
        if (!subjects.TryGetValue(entry.Subject.FullName, out SortedDictionary<int, SchemaEntry>? versions))
            subjects[entry.Subject.FullName] = versions = [];
        versions[entry.Version] = entry;
        Schemas.Add(entry);
        return null;
    }

    private void Remove(SubjectName subject, int version)
    {
        if (Find(subject, version) is not { } entry)
            return;
        SortedDictionary<int, SchemaEntry> versions = subjects[subject.FullName];
        versions.Remove(version);
        if (versions.Count == 0)
            subjects.Remove(subject.FullName);
        Schemas.Remove(entry);
    }

    private void DeleteVersions(SubjectName subject, int last)
    {
        foreach (SchemaEntry entry in VersionsOf(subject).Where(entry => entry.Version <= last && !entry.IsDeleted).ToArray())
            Register(entry with { IsDeleted = true });
    }

    private void Clear(SubjectName subject)
    {
        SchemaEntry[] deleted =
        [
            .. AllVersions.Where(entry =>
                entry.IsDeleted && (subject.IsContext ? entry.Subject.Context == subject.Context : entry.Subject == subject)
            ),
        ];
        foreach (SchemaEntry entry in deleted)
            Remove(entry.Subject, entry.Version);
    }
}
