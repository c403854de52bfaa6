using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Operations;

/// <summary>Reads and changes the modes of subjects and contexts.</summary>
internal sealed class ModeChange(RequestScope scope)
{
    /// <exception cref="RegistryException">The subject has no mode.</exception>
    public string Get(SubjectName subject, bool isResolved)
    {
        string? mode = isResolved ? scope.ModeOf(subject) : scope.State.Settings.FindMode(subject);
        bool isTop = subject.FullName.Length == 0 || subject.Context == SubjectName.GlobalContext;
        return Write(mode ?? (isTop ? ModeNames.ReadWrite : throw RegistryException.NoMode(subject)));
    }

    /// <param name="mode">The mode; null to remove it.</param>
    /// <param name="isForced">Whether to allow the import into a subject that has schemas.</param>
    /// <exception cref="RegistryException">The mode is invalid or not permitted.</exception>
    public string Set(SubjectName subject, string? mode, bool isForced)
    {
        if (!subject.IsValid(isSetting: true))
            throw RegistryException.InvalidSubject(subject.FullName);
        string? name = mode?.ToUpperInvariant();
        if (name is not null && !ModeNames.IsValid(name))
            throw RegistryException.InvalidMode();
        CheckMutable();
        // In these modes a writer chooses ids, which all subjects of the context share.
        if (name is ModeNames.Import or ModeNames.Forward)
            scope.Check(RegistryOperation.Configure, new SubjectName(subject.Context, ""));
        if (name == ModeNames.Import && scope.ModeOf(subject) != ModeNames.Import && !isForced)
            Empty(subject);
        RegistryKey key = new(RegistryKeyType.Mode, subject.FullName);
        if (name is null)
            scope.Delete(key);
        else
            scope.Write(key, SettingFormat.WriteMode(subject, name));
        return Write(mode);
    }

    /// <summary>Deletes a mode, and returns it.</summary>
    /// <param name="isRecursive">Whether to delete the modes of all subjects of a context, too.</param>
    /// <exception cref="RegistryException">The subject has none.</exception>
    public string Delete(SubjectName subject, bool isRecursive)
    {
        string? mode = scope.State.Settings.FindMode(subject);
        bool isTop = subject.FullName.Length == 0;
        if (mode is null && !isRecursive && !isTop)
            throw RegistryException.SubjectNotFound(subject);
        CheckMutable();
        scope.Delete(new RegistryKey(RegistryKeyType.Mode, subject.FullName));
        if (isRecursive && subject.IsContext)
        {
            foreach (string name in scope.State.Settings.Modes.Keys)
            {
                if (name != subject.FullName && SubjectName.Parse(name).Context == subject.Context)
                    scope.Delete(new RegistryKey(RegistryKeyType.Mode, name));
            }
        }

        return Write(mode ?? (isTop ? ModeNames.ReadWrite : null));
    }

    private static string Write(string? mode) => new JsonObjectText().Add("mode", mode).ToString();

    private void CheckMutable()
    {
        if (!scope.Options.AllowModeChanges)
            throw RegistryException.NotPermitted("Mode changes are not allowed");
    }

    // Schemas from another registry bring their ids, which no other schema may have.
    private void Empty(SubjectName subject)
    {
        if (scope.State.HasSubject(subject, includeDeleted: false))
            throw RegistryException.NotPermitted("Cannot import since found existing subjects");
        SchemaEntry[] deleted = [.. scope.State.VersionsIn(subject)];
        scope.Check(RegistryOperation.Delete, deleted.Select(static entry => entry.Subject));
        foreach (SchemaEntry entry in deleted)
        {
            if (scope.State.Schemas.FindUsers(entry.Subject, entry.Version, includeDeleted: true).Any())
                throw RegistryException.Referenced(entry.Key);
            scope.Delete(entry.Key);
        }

        scope.Write(new RegistryKey(RegistryKeyType.ClearSubject, subject.FullName), SettingFormat.WriteSubject(subject));
    }
}
