using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Tags;

/// <summary>Changes tags in Protobuf schemas: the options <c>confluent.message_meta</c> and <c>confluent.field_meta</c>.</summary>
internal static class ProtoTags
{
    private const string Entry = "tags";

    /// <summary>Changes the tags at a place.</summary>
    /// <exception cref="SchemaException">The schema does not have the place.</exception>
    public static void Change(ProtoFile file, SchemaTags place, bool isAdded)
    {
        (List<ProtoOption> options, string name) = Find(file, place) ?? throw place.NotFound();
        ProtoOption[] known = [.. options.Where(option => option.IsExtension && option.Name == name)];
        List<KeyValuePair<string, ProtoValue>> entries = [.. known.SelectMany(static option => option.Entries)];
        IEnumerable<string> before = known.SelectMany(static option => option.ValuesOf(Entry)).Select(static tag => tag.Text);
        string[] tags = isAdded ? SchemaTags.Change(before, place.Tags, []) : SchemaTags.Change(before, [], place.Tags);
        entries.RemoveAll(static entry => entry.Key == Entry);
        if (tags.Length > 0)
            entries.Add(
                new(
                    Entry,
                    new ProtoValue(ProtoValueKind.List) { Items = [.. tags.Select(static tag => new ProtoValue(ProtoValueKind.Text, tag))] }
                )
            );
        int index = known.Length > 0 ? options.IndexOf(known[0]) : options.Count;
        options.RemoveAll(option => option.IsExtension && option.Name == name);
        if (entries.Count > 0)
            options.Insert(index, new ProtoOption(name, true, new ProtoValue(ProtoValueKind.Map) { Entries = entries }));
    }

    private static (List<ProtoOption> Options, string Name)? Find(ProtoFile file, SchemaTags place)
    {
        string[] names = place.Path.TrimStart('.').Split('.');
        List<ProtoMessage> messages = file.Messages;
        ProtoMessage? message = null;
        int next = 0;
        while (next < names.Length - (place.IsField ? 1 : 0) && messages.Find(each => each.Name == names[next]) is { } found)
        {
            (message, messages) = (found, found.Messages);
            next++;
        }

        if (!place.IsField)
            return next == names.Length ? (message!.Options, "confluent.message_meta") : null;
        // The name of a oneof can stand before that of its field.
        IEnumerable<ProtoField> fields = names[next..] switch
        {
            [_] => message?.AllFields ?? [],
            [var oneOf, _] => message?.OneOfs.Where(each => each.Name == oneOf).SelectMany(static each => each.Fields) ?? [],
            _ => [],
        };
        return fields.FirstOrDefault(field => field.Name == names[^1]) is { } match ? (match.Options, "confluent.field_meta") : null;
    }
}
