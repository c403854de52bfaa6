using System.Text.Json;
using Moldau.Client;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Checks a definition without asking its source. Pure.</summary>
internal static class DefinitionRules
{
    private const int NameLength = 100,
        BytesPerSecondMin = 1024;

    /// <summary>Returns a definition as text that is equal for equal ones.</summary>
    public static string TextOf(MirrorDefinition definition) =>
        JsonSerializer.Serialize(
            definition with
            {
                Configs = new SortedDictionary<string, string>(definition.Configs.ToDictionary(), StringComparer.Ordinal),
                SourceConfig = new SortedDictionary<string, string>(definition.SourceConfig.ToDictionary(), StringComparer.Ordinal),
            },
            MirrorJson.Default.MirrorDefinition
        );

    /// <summary>Throws a <see cref="MirrorException"/> that says what is wrong.</summary>
    public static void Check(MirrorDefinition definition)
    {
        string? objection =
            definition.Name.Length is 0 or > NameLength
            || !definition.Name.All(static each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '-')
                ? $"the name of a mirror has up to {NameLength} letters, digits, '.', '_' and '-'"
            : definition.Topics.Count == 0 ? "a mirror needs topics: names, or patterns such as 'orders-*'"
            : definition.BytesPerSecond < BytesPerSecondMin
                ? $"the throttle must be at least {BytesPerSecondMin} bytes per second; a mirror can also be paused"
            : definition.ReplicationFactor < 1 ? "the replication factor must be at least 1"
            : TextOf(definition).Length > Limits.DefinitionBytes
                ? $"a definition has at most {Limits.DefinitionBytes} bytes; use patterns, and refer to certificates as files"
            : definition.Configs.Select(static each => ObjectionTo(each.Key, each.Value)).FirstOrDefault(static each => each is not null);
        if (objection is not null)
            throw MirrorException.Invalid(objection);
        MirrorDefinition.Selecting(definition.Topics);
        MirrorDefinition.SelectingGroups(definition.Groups);
        definition.Exclusions();
        if (definition.Schemas is { } schemas && MirrorDefinition.SelectingSubjects(schemas.Subjects).IsEmpty)
            throw MirrorException.Invalid("a mirror that copies schemas needs subjects: names, or patterns such as 'orders-*'");
        SourceProperties.Check(definition);
        if (definition.From.Contains("://", StringComparison.Ordinal))
            throw MirrorException.Invalid("the source must be HOST:PORT, without a protocol; that is security.protocol in its properties");
        try
        {
            _ = ClientOptions.For(definition.From).BootstrapServers.Select(HostAndPort.Parse).ToArray();
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            throw MirrorException.Invalid($"the source must be HOST:PORT[,HOST:PORT...]: {e.Message}");
        }
    }

    private static string? ObjectionTo(string key, string value) =>
        MirrorRules.IsKey(key) ? $"{key} is set by the mirror itself"
        : ConfigCatalog.Topic.TryGet(key, out ConfigKey? known) ? (known.Objection(value) is { } reason ? $"{key}={value}: {reason}" : null)
        : $"topics have no config {key}{(ConfigCatalog.Topic.Nearest(key) is { } meant ? $"; did you mean {meant}?" : "")}";
}
