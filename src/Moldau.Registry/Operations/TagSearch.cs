using System.Text.Json;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tags;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Operations;

/// <summary>Lists the tags in the text of a schema, with the paths by which they can be changed.</summary>
internal sealed class TagSearch(WorkBudget budget)
{
    // Paths repeat the names around them, and are kept in memory.
    private const int PathWork = 10;

    private readonly List<SchemaTags> found = [];

    /// <summary>Returns the records and fields of a version that have tags.</summary>
    /// <exception cref="RegistryException">The schema is invalid, or uses others that the sender may not read.</exception>
    public static IReadOnlyList<SchemaTags> Find(RequestScope scope, SchemaEntry entry) =>
        entry.Content.MayHaveTags
            ? scope.Once(("tagged", entry), 0, () => new TagSearch(scope.Budget).Find(scope.Parser.Parse(entry).Schema))
            : [];

    private List<SchemaTags> Find(ParsedSchema schema)
    {
        if (schema is ParsedProtoSchema proto)
            VisitMessages(proto.File.Messages, "");
        else if (schema.Type == SchemaType.Avro)
            VisitAvro(JsonText.Parse(schema.Text), "");
        else
            VisitJson(JsonText.Parse(schema.Text), "", isField: false);
        return found;
    }

    private void VisitMessages(List<ProtoMessage> messages, string prefix)
    {
        foreach (ProtoMessage message in messages)
        {
            string path = Join(prefix, message.Name);
            Note(path, isField: false, TagsOf(message.Options, "confluent.message_meta"));
            foreach (ProtoField field in message.AllFields)
                Note(Join(path, field.Name), isField: true, TagsOf(field.Options, "confluent.field_meta"));
            VisitMessages(message.Messages, path);
        }
    }

    private void VisitAvro(JsonElement type, string space)
    {
        foreach (JsonElement part in ItemsOf(type))
            VisitAvro(part, space);
        if (type.ValueKind != JsonValueKind.Object)
            return;
        string? kind = JsonFields.TextOf(type, "type");
        if (kind is "array" or "map")
            VisitAvro(Member(type, kind == "array" ? "items" : "values"), space);
        if (kind != "record")
            return;
        space = JsonFields.TextOf(type, "namespace") ?? space;
        string path = Join(space, $"{Member(type, "name")}");
        Note(path, isField: false, TagsOf(type));
        foreach (JsonElement field in ItemsOf(Member(type, "fields")))
        {
            Note(Join(path, $"{Member(field, "name")}"), isField: true, TagsOf(field));
            VisitAvro(Member(field, "type"), space);
        }
    }

    private void VisitJson(JsonElement schema, string prefix, bool isField)
    {
        if (schema.ValueKind != JsonValueKind.Object)
            return;
        string path = Join(prefix, "object");
        Note(isField ? prefix : path, isField, TagsOf(schema));
        foreach (string keyword in (string[])["properties", "definitions", "$defs"])
        {
            if (Member(schema, keyword) is not { ValueKind: JsonValueKind.Object } members)
                continue;
            bool areFields = keyword == "properties";
            foreach (JsonProperty member in members.EnumerateObject())
                VisitJson(member.Value, Join(path, areFields ? member.Name : $"{keyword}.{member.Name}"), areFields);
        }

        foreach (string keyword in (string[])["allOf", "anyOf", "oneOf"])
        {
            foreach ((int index, JsonElement part) in ItemsOf(Member(schema, keyword)).Index())
                VisitJson(part, Join(prefix, $"{keyword.ToLowerInvariant()}.{index}"), isField: false);
        }

        foreach (string keyword in (string[])["items", "not", "if", "then", "else"])
        {
            if (Member(schema, keyword) is { ValueKind: JsonValueKind.Object } part)
                VisitJson(part, Join(prefix, StepOf(keyword)), isField: false);
        }
    }

    private static string StepOf(string keyword) =>
        keyword switch
        {
            "items" => "array",
            "not" => keyword,
            _ => $"allof.0.conditional.{keyword}",
        };

    private string Join(string prefix, string name)
    {
        budget.Spend((long)PathWork * (prefix.Length + name.Length));
        return prefix.Length == 0 ? name : $"{prefix}.{name}";
    }

    private void Note(string path, bool isField, string[] tags)
    {
        if (tags.Length > 0)
            found.Add(new SchemaTags(path, isField, tags));
    }

    private static string[] TagsOf(JsonElement place) => [.. ItemsOf(Member(place, "confluent:tags")).Select(static tag => $"{tag}")];

    // (option).tags = "A" means the same as (option) = { tags: ["A"] }.
    private static string[] TagsOf(List<ProtoOption> options, string name) =>
        [
            .. ProtoValue
                .Concat(
                    options
                        .Where(option => option.IsExtension && option.Name == name)
                        .SelectMany(static option => EntriesOf(option.Value))
                        .Where(static entry => entry.Key == "tags")
                        .Select(static entry => entry.Value)
                )
                .Items.Select(static tag => tag.Text),
        ];

    private static List<KeyValuePair<string, ProtoValue>> EntriesOf(ProtoValue value) =>
        value.Part is { } part ? [new(part.Name, part.Value)] : value.Entries;

    private static JsonElement Member(JsonElement value, string name) =>
        value.TryGetProperty(name, out JsonElement found) ? found : default;

    private static JsonElement[] ItemsOf(JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [];
}
