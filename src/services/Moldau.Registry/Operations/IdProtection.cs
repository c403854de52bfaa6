using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Operations;

/// <summary>Adds the records that keep an id from meaning another schema after the topic is compacted.</summary>
internal static class IdProtection
{
    /// <summary>Returns the records of a change, followed by those that protect the ids after it.</summary>
    /// <exception cref="RegistryException">Replay would ignore one of the records.</exception>
    public static IReadOnlyList<RegistryRecord> Complete(RegistryState before, IReadOnlyList<RegistryRecord> change)
    {
        RegistryState after = before.Copy();
        foreach (RegistryRecord record in change)
        {
            if (after.Replay(record) is { } problem)
                throw RegistryException.NotPermitted($"The change cannot be stored: {problem}");
        }

        return [.. change, .. Revoke(before, after), .. NoteLastIds(after)];
    }

    // A record that was ignored because of its id would take effect when compaction has removed the earlier record of its key, or that of the
    // schema that has the id.
    private static IEnumerable<RegistryRecord> Revoke(RegistryState before, RegistryState after)
    {
        foreach (SchemaEntry ignored in after.Conflicts)
        {
            string context = ignored.Subject.Context;
            if (after.Find(ignored.Subject, ignored.Version) is { } valid)
                yield return new RegistryRecord(KeyFormat.Write(ignored.Key), SchemaFormat.Write(valid));
            else if (!ReferenceEquals(before.Schemas.Find(context, ignored.Id), after.Schemas.Find(context, ignored.Id)))
            {
                foreach (RegistryRecord tombstone in after.Delete(ignored.Key))
                    yield return tombstone;
            }
        }
    }

    private static IEnumerable<RegistryRecord> NoteLastIds(RegistryState after) =>
        after
            .Schemas.FindUnrecordedIds()
            .Select(static last => new RegistryRecord(
                KeyFormat.Write(new RegistryKey(RegistryKeyType.LastId, last.Key)),
                SettingFormat.WriteLastId(last.Value)
            ));
}
