using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Moldau.Registry.Storage;
using Moldau.Schemas.Text;

namespace Moldau.Registry.State;

/// <summary>Computes the global id of a schema as Confluent's registry does, so that clients find it in both.</summary>
internal static class ContentHash
{
    private static readonly string[] RuleTexts =
    [
        "name",
        "doc",
        "kind",
        "mode",
        "type",
        "tags",
        "params",
        "expr",
        "onSuccess",
        "onFailure",
    ];

    public static string Compute(SchemaContent content)
    {
        // Names schemas; nothing relies on it for security.
#pragma warning disable CA5351
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
#pragma warning restore CA5351
        Add(hash, content.Text);
        Span<byte> version = stackalloc byte[4];
        foreach (SchemaReference reference in content.References)
        {
            Add(hash, reference.Name);
            Add(hash, reference.Subject);
            BinaryPrimitives.WriteInt32BigEndian(version, reference.Version);
            hash.AppendData(version);
        }

        if (content.Metadata is { } metadata)
            AddMetadata(hash, JsonElement.Parse(metadata));
        if (content.RuleSet is { } rules)
            AddRuleSet(hash, JsonElement.Parse(rules));
        return new Guid(hash.GetHashAndReset(), bigEndian: true).ToString();
    }

    private static void AddMetadata(IncrementalHash hash, JsonElement metadata)
    {
        hash.AppendData([1]);
        foreach (string part in (string[])["tags", "properties", "sensitive"])
            AddAll(hash, metadata.Member(part));
    }

    private static void AddRuleSet(IncrementalHash hash, JsonElement rules)
    {
        hash.AppendData([1]);
        foreach (JsonElement rule in ContractText.RuleLists.SelectMany(list => rules.Member(list).Items()))
            AddRule(hash, rule);
        AddAll(hash, rules.Member("enableAt"));
    }

    private static void AddRule(IncrementalHash hash, JsonElement rule)
    {
        if (rule.ValueKind != JsonValueKind.Object)
            return;
        foreach (string part in RuleTexts)
        {
            if (rule.TryGetProperty(part, out JsonElement value))
                AddAll(hash, value);
            else if (part is "kind" or "mode")
                Add(hash, part == "kind" ? "TRANSFORM" : "WRITEREAD");
        }

        if (rule.Flag("disabled"))
            hash.AppendData([1]);
    }

    // Keys and values in the order of the keys.
    private static void AddAll(IncrementalHash hash, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.String)
            Add(hash, value.GetString()!);
        foreach (string text in value.Items().Select(static item => item.ToString()).Order(StringComparer.Ordinal))
            Add(hash, text);
        foreach (JsonProperty property in value.Properties().OrderBy(static property => property.Name, StringComparer.Ordinal))
        {
            Add(hash, property.Name);
            AddAll(hash, property.Value);
        }
    }

    private static void Add(IncrementalHash hash, string text) => hash.AppendData(Encoding.UTF8.GetBytes(text));
}
