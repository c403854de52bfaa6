namespace Moldau.Schemas.Protobuf;

/// <summary>Reads the options of a descriptor. Those that neither Protobuf nor an import declares have no name, and are left out.</summary>
internal sealed class ProtoOptionReader(ProtoTypeTable types)
{
    private readonly SchemaBudget names = new(
        SchemaLimits.ExpandedCharsMax,
        "the names in the options of the descriptor have",
        "characters"
    );

    /// <param name="kind">What has the options, such as <c>Field</c>.</param>
    /// <exception cref="SchemaException">The options are damaged.</exception>
    public List<ProtoOption> Read(string kind, string scope, ProtoPart data)
    {
        List<ProtoOption> options = [];
        try
        {
            foreach (
                (ProtoMember member, bool isExtension, List<ProtoValue> values) in ReadFields(
                    ProtoKnownFiles.FindStandard($"{kind}Options"),
                    data,
                    1
                )
            )
            {
                string name = isExtension ? types.NameOf(member, scope) : member.Field.Name;
                if (isExtension || name is not ("map_entry" or "uninterpreted_option"))
                    options.AddRange(values.Select(value => new ProtoOption(name, isExtension, value)));
            }
        }
        catch (SchemaDataException error)
        {
            throw new SchemaException($"options in '{scope}' of the descriptor are damaged: {error.Message}", error);
        }

        return options;
    }

    private IEnumerable<(ProtoMember, bool IsExtension, List<ProtoValue>)> ReadFields(ProtoType type, ProtoPart data, int depth)
    {
        if (depth > SchemaLimits.ProtoDepthMax)
            throw new SchemaException($"the value of an option is nested more than {SchemaLimits.ProtoDepthMax} levels deep");
        foreach ((int number, List<ProtoPart> parts) in ProtoPart.ReadAll(data.Bytes))
        {
            ProtoMember? declared = type.FindField(number);
            if ((declared ?? types.FindExtension(type, number)) is not { } member)
                continue;
            names.Spend(declared is null ? member.FullName.Length : member.Key.Length);
            yield return (member, declared is null, [.. member.ValuesOf(parts).Select(part => ReadValue(member, part, depth))]);
        }
    }

    private ProtoValue ReadValue(ProtoMember member, ProtoPart part, int depth)
    {
        if (member.Type is { Message: not null } message)
            return ReadMessage(message, part, depth + 1);
        if (member.Type?.FindConstant((int)part.Number) is { } constant)
            return new ProtoValue(ProtoValueKind.Word, constant);
        string type = member.Type is null ? member.Field.Type : "int32";
        if (type is "string" or "bytes")
            return new ProtoValue(ProtoValueKind.Text, ProtoStrings.FromBytes(part.Bytes));
        string text = ProtoScalar.TextOf(type, part) switch
        {
            "NaN" => "nan",
            "Infinity" => "inf",
            "-Infinity" => "-inf",
            "-0" => "-0.0",
            var other => other,
        };
        return new ProtoValue(type == "bool" ? ProtoValueKind.Word : ProtoValueKind.Number, text);
    }

    private ProtoValue ReadMessage(ProtoType type, ProtoPart part, int depth)
    {
        ProtoValue map = new(ProtoValueKind.Map);
        foreach ((ProtoMember member, bool isExtension, List<ProtoValue> values) in ReadFields(type, part, depth))
        {
            string key = isExtension ? $"[{member.FullName}]" : member.Key;
            map.Entries.Add(new(key, values is [var single] ? single : ProtoValue.Concat(values)));
        }

        return map;
    }
}
