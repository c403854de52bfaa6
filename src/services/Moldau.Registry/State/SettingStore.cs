using System.Collections.Immutable;

namespace Moldau.Registry.State;

/// <summary>
/// Keeps the configuration and the mode of subjects, contexts and the whole registry. What a subject does not have comes from its context, and
/// then from the global context.
/// </summary>
internal sealed class SettingStore
{
    private ImmutableSortedDictionary<string, SettingTable> configs = ImmutableSortedDictionary.Create<string, SettingTable>(
        StringComparer.Ordinal
    );
    private ImmutableSortedDictionary<string, string> modes = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Gets the configurations by the full names of their subjects.</summary>
    public IReadOnlyDictionary<string, SettingTable> Configs => configs;

    /// <summary>Gets the modes by the full names of their subjects.</summary>
    public IReadOnlyDictionary<string, string> Modes => modes;

    public SettingStore Copy() => (SettingStore)MemberwiseClone();

    public void SetConfig(string subject, SettingTable? config) =>
        configs = config is null ? configs.Remove(subject) : configs.SetItem(subject, config);

    public void SetMode(string subject, string? mode) => modes = mode is null ? modes.Remove(subject) : modes.SetItem(subject, mode);

    public SettingTable? FindConfig(SubjectName subject) => configs.GetValueOrDefault(subject.FullName);

    public string? FindMode(SubjectName subject) => modes.GetValueOrDefault(subject.FullName);

    /// <summary>Returns the configuration in effect; null if nothing is configured.</summary>
    public SettingTable? ResolveConfig(SubjectName subject)
    {
        SettingTable? own = FindConfig(subject);
        if (own is null)
            return Outwards(subject).Select(FindConfig).FirstOrDefault(static config => config is not null);
        return FindConfig(SubjectName.Parse("")) is { } common ? own.Complete(common) : own;
    }

    /// <summary>Returns the mode in effect; null if none is configured.</summary>
    public string? ResolveMode(SubjectName subject) =>
        FindMode(subject) ?? Outwards(subject).Select(FindMode).FirstOrDefault(static mode => mode is not null);

    private static IEnumerable<SubjectName> Outwards(SubjectName subject) =>
        [subject with { Name = "" }, new SubjectName(SubjectName.GlobalContext, "")];
}
