using System.Text.Json;
using Moldau.Registry.State;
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
        foreach (JsonElement part in type.Items())
            VisitAvro(part, space);
        if (type.ValueKind != JsonValueKind.Object)
            return;
        string? kind = type.FindText("type");
        if (kind is "array" or "map")
            VisitAvro(type.Member(kind == "array" ? "items" : "values"), space);
        if (kind != "record")
            return;
        space = type.FindText("namespace") ?? space;
        string path = Join(space, $"{type.Member("name")}");
        Note(path, isField: false, TagsOf(type));
        foreach (JsonElement field in type.Member("fields").Items())
        {
            Note(Join(path, $"{field.Member("name")}"), isField: true, TagsOf(field));
            VisitAvro(field.Member("type"), space);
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
            bool areFields = keyword == "properties";
            foreach (JsonProperty member in schema.Member(keyword).Properties())
                VisitJson(member.Value, Join(path, areFields ? member.Name : $"{keyword}.{member.Name}"), areFields);
        }

        foreach (string keyword in (string[])["allOf", "anyOf", "oneOf"])
        {
            foreach ((int index, JsonElement part) in schema.Member(keyword).Items().Index())
                VisitJson(part, Join(prefix, $"{keyword.ToLowerInvariant()}.{index}"), isField: false);
        }

        foreach (string keyword in (string[])["items", "not", "if", "then", "else"])
        {
            if (schema.Find(keyword, JsonValueKind.Object) is { } part)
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

    private static string[] TagsOf(JsonElement place) => [.. place.Member("confluent:tags").Items().Select(static tag => $"{tag}")];

    private static string[] TagsOf(List<ProtoOption> options, string name) =>
        [
            .. options
                .Where(option => option.IsExtension && option.Name == name)
                .SelectMany(static option => option.ValuesOf("tags"))
                .Select(static tag => tag.Text),
        ];
}
