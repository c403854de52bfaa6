using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Hosting.Services;

/// <summary>Declares and checks the keys of mirroring.</summary>
internal static class MirrorKeys
{
    private const string Variable = "env:";

    public static readonly KeySection Section = new("Mirroring (only in Moldau)");

    public static readonly ConfigKey<IReadOnlyList<string>?> Secrets = Section.List(
        "moldau.mirror.secrets",
        [],
        null,
        Medium(
            ReadOnly,
            "What the references in the properties of a mirror's source may read: absolute directories, `env:NAME` and `env:PREFIX*`. "
                + "The same on all brokers. Whoever may create a mirror can have these secrets sent to any address."
        )
    );

    /// <summary>Checks the entries of <see cref="Secrets"/>. Directories may be mounted later, and are not looked for.</summary>
    /// <exception cref="ConfigException">An entry is invalid.</exception>
    public static void Check(ConfigValues values, ICollection<string> warnings)
    {
        IReadOnlyList<string> entries = values.Get(Secrets) ?? [];
        // The value is not quoted: the name of the key invites putting a secret there.
        if (entries.TakeWhile(IsEntry).Count() is var valid && valid < entries.Count)
            throw ConfigException.Secret(Secrets.Name, $"entry {valid + 1} is not an absolute directory, env:NAME or env:PREFIX*");
        if (entries.Count > 0 && NodeRoles.OrBoth(values).IsControllerAlone)
            warnings.Add($"{Secrets.Name} has no effect on a node that is only a controller");
    }

    /// <summary>Adds the entries, also if there are none: a broker without them cannot copy the partitions that it leads.</summary>
    public static void Compare(ConfigValues values, IDictionary<string, string> found) =>
        found[Secrets.Name] = string.Join(',', (values.Get(Secrets) ?? []).Order(StringComparer.Ordinal).DefaultIfEmpty("(not set)"));

    private static bool IsEntry(string entry) =>
        entry.StartsWith(Variable, StringComparison.Ordinal)
            ? entry[Variable.Length..(entry.EndsWith('*') ? ^1 : ^0)] is { Length: > 0 } name && !name.AsSpan().ContainsAny("*= ")
            : Path.IsPathFullyQualified(entry) && !entry.AsSpan().ContainsAny('*', '\0');
}
