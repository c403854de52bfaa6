using System.Collections.Immutable;
using System.Text.Json;
using Moldau.Registry.Storage;

namespace Moldau.Registry.State;

/// <summary>Represents the content of the topic. Only <see cref="Replay"/> changes it. Its collections are immutable, so that copies share them.</summary>
internal sealed class RegistryState
{
    private static readonly Comparer<SchemaEntry> ByVersion = Comparer<SchemaEntry>.Create(
        static (one, other) => one.Version.CompareTo(other.Version)
    );

    private ImmutableSortedDictionary<string, ImmutableList<SchemaEntry>> subjects = ImmutableSortedDictionary.Create<
        string,
        ImmutableList<SchemaEntry>
    >(StringComparer.Ordinal);
    private ImmutableSortedSet<string> contexts = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    private ImmutableDictionary<(SubjectName Subject, int Version), SchemaEntry> conflicts = [];
    private ImmutableDictionary<(SubjectName Subject, int Version), SchemaEntry> overruled = [];
    private KeyForms forms = new();

    public SchemaIndex Schemas { get; private init; } = new();

    public SettingStore Settings { get; private init; } = new();

    /// <summary>Gets the contexts other than the default one.</summary>
    public IReadOnlySet<string> Contexts => contexts;

    /// <summary>Gets all versions of the subjects that requests can name, by their full names.</summary>
    public IEnumerable<SchemaEntry> AllVersions =>
        subjects.Values.Where(static versions => !versions[0].Subject.IsAmbiguous).SelectMany(static versions => versions);

    /// <summary>Gets the versions that were ignored because another schema has their id, as long as they are the last records of their keys.</summary>
    public IEnumerable<SchemaEntry> Conflicts =>
        conflicts
            .Values.Where(static entry => !entry.Subject.IsAmbiguous)
            .OrderBy(static entry => entry.Subject.FullName, StringComparer.Ordinal)
            .ThenBy(static entry => entry.Version);

    /// <summary>Gets the <see cref="Conflicts"/>, and those that a registry has ended by writing the former version again.</summary>
    public IEnumerable<SchemaEntry> Ignored =>
        overruled.Values.OrderBy(static entry => entry.Subject.FullName, StringComparer.Ordinal).ThenBy(static entry => entry.Version);

    /// <summary>Returns a copy that changes independently.</summary>
    public RegistryState Copy() =>
        new()
        {
            subjects = subjects,
            contexts = contexts,
            conflicts = conflicts,
            overruled = overruled,
            forms = forms.Copy(),
            Schemas = Schemas.Copy(),
            Settings = Settings.Copy(),
        };

    /// <summary>Applies a record.</summary>
    /// <returns>What is wrong with the record, which is then ignored; otherwise null.</returns>
    public string? Replay(RegistryRecord record)
    {
        try
        {
            // Other records concern features that this registry does not have.
            if (KeyFormat.Read(record.Key) is not { } key)
                return null;
            // Karapace deletes with an empty value instead of a tombstone.
            byte[]? value = record.Value is { Length: > 0 } ? record.Value : null;
            forms.Replay(WithFullName(key), record.Key, value is null);
            return Apply(key, value, record.Offset);
        }
        // The latter for text that is no valid Unicode.
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return error.Message;
        }
    }

    /// <summary>Returns the versions of a subject, also deleted ones, in ascending order.</summary>
    public ImmutableList<SchemaEntry> VersionsOf(SubjectName subject) => subjects.GetValueOrDefault(subject.FullName, []);

    /// <summary>Returns the last version of a subject that is not deleted; null if there is none.</summary>
    public SchemaEntry? LatestOf(SubjectName subject) => VersionsOf(subject).FindLast(static entry => !entry.IsDeleted);

    public SchemaEntry? Find(SubjectName subject, int version)
    {
        ImmutableList<SchemaEntry> versions = VersionsOf(subject);
        int place = versions.BinarySearch(new SchemaEntry(subject, version, 0, null!, false), ByVersion);
        return place < 0 ? null : versions[place];
    }

    /// <summary>Returns the versions of a subject, or of all subjects of a context, also deleted ones.</summary>
    public IEnumerable<SchemaEntry> VersionsIn(SubjectName subject) =>
        subject.IsContext ? AllVersions.Where(entry => entry.Subject.Context == subject.Context) : VersionsOf(subject);

    /// <summary>Returns whether there are schemas in a subject, or in any subject of a context.</summary>
    public bool HasSubject(SubjectName subject, bool includeDeleted) =>
        VersionsIn(subject).Any(entry => includeDeleted || !entry.IsDeleted);

    /// <summary>Returns the tombstones that delete a key.</summary>
    public IEnumerable<RegistryRecord> Delete(RegistryKey key) => forms.Delete(key);

    // A record for the subject ":.:orders" is one for "orders", and has to be deleted with it.
    private static RegistryKey WithFullName(RegistryKey key) =>
        key.Type == RegistryKeyType.Schema && SubjectName.Parse(key.Subject) is { IsAmbiguous: false } subject
            ? key with
            {
                Subject = subject.FullName,
            }
            : key;

    // The value is null for a tombstone.
    private string? Apply(RegistryKey key, byte[]? value, long? offset)
    {
        switch (key.Type)
        {
            case RegistryKeyType.Schema when value is not null:
                return Register(SchemaFormat.Read(key, value) with { Offset = offset });
            case RegistryKeyType.Schema:
                SubjectName subject = SubjectName.Parse(key.Subject);
                conflicts = conflicts.Remove((subject, key.Version));
                overruled = overruled.Remove((subject, key.Version));
                Remove(subject, key.Version);
                break;
            case RegistryKeyType.Config:
                Settings.SetConfig(key.Subject, value is null ? null : SettingFormat.ReadConfig(value));
                break;
            case RegistryKeyType.Mode:
                Settings.SetMode(key.Subject, value is null ? null : SettingFormat.ReadMode(value));
                break;
            case RegistryKeyType.Context:
                contexts = value is null ? contexts.Remove(key.Subject) : contexts.Add(key.Subject);
                break;
            case RegistryKeyType.DeleteSubject when value is not null:
                DeleteVersions(SubjectName.Parse(key.Subject), SettingFormat.ReadVersion(value));
                break;
            case RegistryKeyType.ClearSubject when value is not null:
                Clear(SubjectName.Parse(key.Subject));
                break;
            case RegistryKeyType.LastId:
                Schemas.RecordLastId(key.Subject, value is null ? 0 : SettingFormat.ReadLastId(value));
                break;
        }

        return null;
    }

    private string? Register(SchemaEntry entry)
    {
        if (Schemas.FindText(entry.Subject.Context, entry.Id) is { } text && text != entry.Content.Text)
        {
            conflicts = conflicts.SetItem((entry.Subject, entry.Version), entry);
            overruled = overruled.SetItem((entry.Subject, entry.Version), entry);
            return $"version {entry.Version} of '{entry.Subject}' has the id {entry.Id}, which another schema has";
        }

        conflicts = conflicts.Remove((entry.Subject, entry.Version));
        if (Find(entry.Subject, entry.Version)?.Id != entry.Id)
            overruled = overruled.Remove((entry.Subject, entry.Version));
        Put(entry);
        return null;
    }

    private void Put(SchemaEntry entry)
    {
        Remove(entry.Subject, entry.Version);
        ImmutableList<SchemaEntry> versions = VersionsOf(entry.Subject);
        subjects = subjects.SetItem(entry.Subject.FullName, versions.Insert(~versions.BinarySearch(entry, ByVersion), entry));
        Schemas.Add(entry);
    }

    private void Remove(SubjectName subject, int version)
    {
        if (Find(subject, version) is not { } entry)
            return;
        ImmutableList<SchemaEntry> versions = VersionsOf(subject);
        subjects =
            versions.Count == 1
                ? subjects.Remove(subject.FullName)
                : subjects.SetItem(subject.FullName, versions.RemoveAt(versions.BinarySearch(entry, ByVersion)));
        Schemas.Remove(entry);
    }

    private void DeleteVersions(SubjectName subject, int last)
    {
        foreach (SchemaEntry entry in VersionsOf(subject).Where(entry => entry.Version <= last && !entry.IsDeleted))
            Put(entry with { IsDeleted = true });
    }

    private void Clear(SubjectName subject)
    {
        foreach (SchemaEntry entry in VersionsIn(subject).Where(static entry => entry.IsDeleted))
            Remove(entry.Subject, entry.Version);
    }
}
