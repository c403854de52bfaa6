namespace Moldau.Schemas.Protobuf;

/// <summary>Rewrites what a descriptor has in another form than a .proto file: maps, groups and defaults of bytes.</summary>
internal static class ProtoDescriptorSyntax
{
    /// <exception cref="SchemaException">A default is invalid.</exception>
    public static void Rewrite(ProtoFile file, ProtoTypeTable types) =>
        Rewrite(file.Messages, file.Extends.Select(static extend => extend.Fields), types.Package, types);

    private static void Rewrite(List<ProtoMessage> messages, IEnumerable<List<ProtoField>> fieldLists, string scope, ProtoTypeTable types)
    {
        foreach (ProtoMessage message in messages)
        {
            List<ProtoField>[] inner =
            [
                message.Fields,
                .. message.OneOfs.Select(static oneOf => oneOf.Fields),
                .. message.Extends.Select(static extend => extend.Fields),
            ];
            Rewrite(message.Messages, inner, ProtoTypeTable.Join(scope, message.Name), types);
        }

        int kept = CountKept(messages, fieldLists.SelectMany(static fields => fields), scope, types);
        HashSet<ProtoMessage> implied = [.. messages.Skip(kept)];
        foreach (List<ProtoField> fields in fieldLists)
        {
            for (int i = 0; i < fields.Count; i++)
                fields[i] = Rewrite(fields[i], types.Find(fields[i].Type, scope), implied);
        }

        messages.RemoveRange(kept, messages.Count - kept);
    }

    // A record names its message by a position. The sender of a descriptor counts entries and groups, whereas Confluent's deserializer
    // counts the messages that the text declares. So entries and groups stay messages if another message follows, or is inside them.
    private static int CountKept(List<ProtoMessage> messages, IEnumerable<ProtoField> fields, string scope, ProtoTypeTable types)
    {
        HashSet<ProtoMessage?> implied = [.. fields.Select(field => ImpliedBy(field, types.Find(field.Type, scope)))];
        return messages.FindLastIndex(message => !implied.Contains(message) || message.Messages.Count > 0) + 1;
    }

    private static ProtoMessage? ImpliedBy(ProtoField field, ProtoType? type) =>
        field.IsDelimited || (field.Label == "repeated" && type?.MapType is not null) ? type?.Message : null;

    /// <param name="implied">The messages beside the field that the text need not declare. That of the field is removed.</param>
    private static ProtoField Rewrite(ProtoField field, ProtoType? type, HashSet<ProtoMessage> implied)
    {
        if (ImpliedBy(field, type) is { } message && implied.Remove(message))
            return field.IsDelimited
                ? field with
                {
                    Type = "group",
                    Name = message.Name,
                    Group = message,
                }
                : field with
                {
                    Label = null,
                    Type = type!.MapType!,
                };
        int index =
            field.Type == "bytes" ? field.Options.FindIndex(static option => option is { IsExtension: false, Name: "default" }) : -1;
        if (index >= 0)
        {
            ProtoTokenizer escaped = new($"\"{field.Options[index].Value.Text}\"");
            escaped.Next();
            field.Options[index] = field.Options[index] with { Value = new ProtoValue(ProtoValueKind.Text, escaped.Token) };
        }

        return field;
    }
}
