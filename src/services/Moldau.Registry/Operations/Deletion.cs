using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Operations;

/// <summary>Deletes versions and subjects: first softly, so that data can still be read, then permanently.</summary>
internal sealed class Deletion(RequestScope scope)
{
    /// <summary>Deletes a version.</summary>
    /// <returns>The number of the version.</returns>
    /// <exception cref="RegistryException">The version does not exist, is in use, or was not softly deleted before.</exception>
    public int DeleteVersion(SubjectName subject, int version, bool isPermanent)
    {
        IReadOnlyCollection<SchemaEntry> versions = scope.State.VersionsOf(subject);
        SchemaEntry? found = version == -1 ? scope.State.LatestOf(subject) : scope.State.Find(subject, version);
        if (found is not { } entry)
            throw versions.Count == 0 ? RegistryException.SubjectNotFound(subject) : RegistryException.VersionNotFound(version);
        if (entry.IsDeleted && !isPermanent)
            throw RegistryException.VersionSoftDeleted(subject, version);
        scope.CheckWritable(subject);
        if (scope.State.Schemas.FindUsers(subject, entry.Version, isPermanent).Any())
            throw RegistryException.Referenced(entry.Key);
        if (!isPermanent)
        {
            scope.Write(entry.Key, SchemaFormat.Write(entry with { IsDeleted = true }));
            return entry.Version;
        }

        if (!entry.IsDeleted)
            throw RegistryException.VersionNotSoftDeleted(subject, entry.Version);
        scope.Delete(entry.Key);
        if (versions.Count == 1)
            DeleteSettings(subject);
        return entry.Version;
    }

    /// <summary>Deletes a subject.</summary>
    /// <returns>The numbers of the deleted versions.</returns>
    /// <exception cref="RegistryException">The subject does not exist, is in use, or was not softly deleted before.</exception>
    public IReadOnlyList<int> DeleteSubject(SubjectName subject, bool isPermanent)
    {
        if (subject.IsContext || !scope.State.HasSubject(subject, includeDeleted: true))
            throw RegistryException.SubjectNotFound(subject);
        if (!isPermanent && !scope.State.HasSubject(subject, includeDeleted: false))
            throw RegistryException.SubjectSoftDeleted(subject);
        scope.CheckWritable(subject);
        SchemaEntry[] versions = [.. scope.State.VersionsOf(subject).Where(entry => isPermanent || !entry.IsDeleted)];
        foreach (SchemaEntry entry in versions)
        {
            // Versions of the subject may use each other.
            if (scope.State.Schemas.FindUsers(subject, entry.Version, isPermanent).Any(user => user.Subject != subject))
                throw RegistryException.Referenced(entry.Key);
            if (isPermanent && !entry.IsDeleted)
                throw RegistryException.SubjectNotSoftDeleted(subject);
        }

        if (isPermanent)
        {
            foreach (SchemaEntry entry in versions.Reverse())
                scope.Delete(entry.Key);
            DeleteSettings(subject);
        }
        else
        {
            RegistryKey key = new(RegistryKeyType.DeleteSubject, subject.FullName);
            scope.Write(key, SettingFormat.WriteVersion(subject, versions[^1].Version));
        }

        return [.. versions.Select(static entry => entry.Version)];
    }

    private void DeleteSettings(SubjectName subject)
    {
        if (scope.State.Settings.FindMode(subject) is not null)
            scope.Delete(new RegistryKey(RegistryKeyType.Mode, subject.FullName));
        if (scope.State.Settings.FindConfig(subject) is not null)
            scope.Delete(new RegistryKey(RegistryKeyType.Config, subject.FullName));
    }
}
