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

        HashSet<ProtoMessage> declared = [.. messages];
        foreach (List<ProtoField> fields in fieldLists)
        {
            for (int i = 0; i < fields.Count; i++)
                fields[i] = Rewrite(fields[i], types.Find(fields[i].Type, scope), declared);
        }

        // The sender of a descriptor counts entries and groups when it names the message of a record.
        for (int i = 0, kept = 0; i < messages.Count; i++)
        {
            if (declared.Contains(messages[i]) && kept++ != i)
                messages[i].Index = i;
        }

        messages.RemoveAll(message => !declared.Contains(message));
    }

    /// <param name="declared">The messages beside the field. The one that the field implies is removed.</param>
    private static ProtoField Rewrite(ProtoField field, ProtoType? type, HashSet<ProtoMessage> declared)
    {
        if (field.Label == "repeated" && type is { MapType: { } map, Message: { } entry } && declared.Remove(entry))
            return field with { Label = null, Type = map };
        if (field.IsDelimited && type?.Message is { } group && declared.Remove(group))
            return field with { Type = "group", Name = group.Name, Group = group };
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
