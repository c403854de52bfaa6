using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Configuration;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;
using Moldau.Encodings;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Mirrors;

/// <summary>Represents a mirror as the files of <c>moldau apply</c> have it.</summary>
/// <param name="Definition">The definition.</param>
/// <param name="IsPaused">Whether it is paused.</param>
/// <param name="IsEnded">Whether it was promoted or failed over as a whole, and so must not be created again.</param>
internal sealed record MirrorDocument(MirrorDefinition Definition, bool IsPaused, bool IsEnded)
{
    public const string Paused = "paused",
        Ended = "ended";

    /// <summary>Gets the properties of the source that have no effect, and so are left out.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Returns the document of an existing mirror.</summary>
    /// <exception cref="ResourceException">The caller may not read all of it.</exception>
    public static MirrorDocument Of(MirrorStatus mirror) =>
        mirror.IsConfigHidden
            ? throw new ResourceException($"reading the mirror '{mirror.Definition.Name}' needs describe-configs on the cluster")
            : new MirrorDocument(mirror.Definition, mirror.IsPaused, mirror.IsEnded);

    /// <summary>Reads a declared mirror.</summary>
    /// <exception cref="ResourceException">It is invalid.</exception>
    public static MirrorDocument Read(YamlEntry entry)
    {
        YamlFields fields = entry.Value.AsFields([
            .. "from from-config topics since configs trims groups acls schemas subjects throttle replicas exclude-from-point".Split(' '),
            Paused,
            Ended,
        ]);
        var mirror = new MirrorDefinition(entry.Key, string.Join(',', NamesOf(fields.Require("from"))), NamesOf(fields.Require("topics")))
        {
            Since = fields.IfGiven("since") is { } since ? TimeOf(since) : null,
            Configs = SettingList
                .Read(entry.Place, fields["configs"], ConfigCatalog.Topic)
                .Settings.ToDictionary(static each => each.Key, static each => each.Text ?? throw each.Place.Error("expected a text")),
            Trims = fields["trims"]?.AsChoice<bool?>(("follow", true), ("ignore", false), ("auto", null)),
            Groups = fields.IfGiven("groups") is { } groups ? NamesOf(groups) : ["*"],
            ExcludedFromPoint = fields.IfGiven("exclude-from-point") is { } excluded ? NamesOf(excluded) : [],
            Acls = fields["acls"]?.AsFlag() ?? false,
            Schemas = SchemasOf(fields["schemas"], fields.IfGiven("subjects")),
            BytesPerSecond = fields["throttle"] is { } rate
                ? (ByteSize.TryParse(rate.AsText(), out long bytes) ? bytes : long.CreateSaturating(rate.AsPositive()))
                : null,
            ReplicationFactor = (short?)fields["replicas"]?.AsNumber(1, short.MaxValue),
        };
        try
        {
            MirrorDefinition.Selecting(mirror.Topics);
            mirror.Exclusions();
            (IReadOnlyDictionary<string, string> properties, IReadOnlyList<string> warnings) = SourceProperties.Prepare(
                PropertiesOf(fields["from-config"]),
                path => File.ReadAllBytes(Path.Combine(Path.GetDirectoryName(entry.Place.File) ?? "", path)),
                mirror.Schemas?.Url is not null
            );
            mirror = mirror with { SourceConfig = properties };
            SourceProperties.Check(mirror);
            return new(mirror, fields[Paused]?.AsFlag() ?? false, fields[Ended]?.AsFlag() ?? false) { Warnings = warnings };
        }
        catch (Exception invalid) when (invalid is MirrorException or FormatException)
        {
            throw entry.Place.Error(invalid.Message);
        }
    }

    /// <summary>Returns the mirror as an export has it, without the defaults.</summary>
    public JsonObject ToJson() =>
        new(
            new Dictionary<string, JsonNode?>
            {
                ["from"] = Definition.From,
                ["from-config"] = MapOf(Definition.SourceConfig),
                ["topics"] = JsonArrays.Of(Definition.Topics),
                ["since"] = Definition.Since?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture),
                ["configs"] = MapOf(Definition.Configs),
                ["trims"] = Definition.Trims is { } follows ? (follows ? "follow" : "ignore") : null,
                ["groups"] = Definition.Groups is ["*"] ? null : JsonArrays.Of(Definition.Groups),
                ["acls"] = Definition.Acls ? true : null,
                ["schemas"] = Definition.Schemas is { } schemas ? schemas.Url ?? MirrorFacts.SchemaTopic : null,
                ["subjects"] = Definition.Schemas?.Subjects is null or ["*"] ? null : JsonArrays.Of(Definition.Schemas.Subjects),
                ["throttle"] = Definition.BytesPerSecond,
                ["replicas"] = Definition.ReplicationFactor,
                ["exclude-from-point"] = Definition.ExcludedFromPoint is [] ? null : JsonArrays.Of(Definition.ExcludedFromPoint),
                [Paused] = IsPaused ? true : null,
                [Ended] = IsEnded ? true : null,
            }.Where(static each => each.Value is not null)
        );

    /// <summary>Returns the source of schemas for a URL or for the name of the registry's topic; null for another text.</summary>
    public static SchemaSource? SchemaSourceOf(string text) =>
        text == MirrorFacts.SchemaTopic ? new SchemaSource(Url: null)
        : text.Contains("://", StringComparison.Ordinal) ? new SchemaSource(text)
        : null;

    private static string[] NamesOf(YamlValue list) => [.. list.AsList().Select(static each => each.AsName())];

    // An age would make another definition in each run.
    private static DateTimeOffset TimeOf(YamlValue value) =>
        TimeText.ReadAbsolute(value.AsText())
        ?? throw value.Place.Error(
            TimeText.Explain(value.AsText()) is { } problem ? $"{value.AsText()} {problem}" : "expected a time such as 2026-01-31T12:00:00Z"
        );

    private static SchemaSource? SchemasOf(YamlValue? from, YamlValue? subjects)
    {
        if (from is null)
            return subjects is null ? null : throw subjects.Place.Error("'subjects' needs 'schemas'");
        SchemaSource source = SchemaSourceOf(from.AsName()) ?? throw from.Place.Error($"expected a URL, or {MirrorFacts.SchemaTopic}");
        return subjects is null ? source : source with { Subjects = NamesOf(subjects) };
    }

    private static IEnumerable<KeyValuePair<string, string>> PropertiesOf(YamlValue? config) =>
        config is { Text: not null }
            ? PropertiesText.Parse(
                UnicodeText.Decode(
                    TextFile.ReadBytes(ResourceFiles.PathOf(config), problem => config.Place.Error($"{config.Text}: {problem}"))
                )
            )
            : (config?.AsMap() ?? []).Select(static each => KeyValuePair.Create(each.Key, ValueOf(each.Value)));

    // The nodes resolve a reference, so its path is one of theirs.
    private static string ValueOf(YamlValue value)
    {
        if (value.Entries is null)
            return string.Join(',', value.AsList().Select(static each => each.AsText()));
        return Secret.Read(value).Variable is { } variable ? $"${{env:{variable}}}" : $"${{file:{value.Find("file")!.AsName()}}}";
    }

    private static JsonObject? MapOf(IReadOnlyDictionary<string, string> pairs) =>
        pairs.Count == 0
            ? null
            : new JsonObject(
                from each in pairs.OrderBy(static each => each.Key, StringComparer.Ordinal)
                select KeyValuePair.Create<string, JsonNode?>(
                    each.Key,
                    SecretReference.Parse(each.Value) switch
                    {
                        { Variable: { } variable } => new JsonObject { ["env"] = variable },
                        { Path: { } path, Key: null } => new JsonObject { ["file"] = path },
                        _ => (JsonNode)each.Value,
                    }
                )
            );
}
