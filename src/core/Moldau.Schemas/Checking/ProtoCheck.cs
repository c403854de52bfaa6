using System.Text.Unicode;
using Moldau.Encodings;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Checking;

/// <summary>
/// Checks Protobuf's binary encoding as Google's parsers do. They keep a field that the schema lacks, or that has another wire type, as an
/// unknown one. Strings must be UTF-8 except in proto2, and required fields must be present.
/// </summary>
internal sealed class ProtoCheck(ParsedProtoSchema schema, string message) : DataCheck(message)
{
    /// <summary>The default recursion limit of Google's parsers.</summary>
    private const int DepthMax = 100;

    private readonly ProtoType root = schema.Types.Get(message)!;

    /// <inheritdoc/>
    protected override string? Check(ReadOnlySpan<byte> data, SchemaBudget budget)
    {
        CheckMessage(root, data, budget, depth: 0);
        return null;
    }

    private static ProtoWireType WireTypeOf(ProtoMember member) =>
        member switch
        {
            { IsGroup: true } => ProtoWireType.StartGroup,
            { Type.Enum: not null } => ProtoWireType.Varint,
            { Type: not null } => ProtoWireType.Bytes,
            _ => member.Field.Type switch
            {
                "int32" or "int64" or "uint32" or "uint64" or "sint32" or "sint64" or "bool" => ProtoWireType.Varint,
                "fixed32" or "sfixed32" or "float" => ProtoWireType.Fixed32,
                "fixed64" or "sfixed64" or "double" => ProtoWireType.Fixed64,
                _ => ProtoWireType.Bytes,
            },
        };

    private static void CheckPacked(int number, ProtoWireType type, ReadOnlySpan<byte> items)
    {
        for (ProtoInput input = new(items, SchemaDataException.Of); !input.IsEnd; )
            input.Skip(number, type);
    }

    private static void CheckRequired(ProtoType type, HashSet<int> seen)
    {
        if (Array.Find(type.RequiredFields, each => !seen.Contains(each.Number)) is { } missing)
            throw new SchemaDataException($"the required field {type.FullName}.{missing.Name} is missing");
    }

    private void CheckMessage(ProtoType type, ReadOnlySpan<byte> data, SchemaBudget budget, int depth)
    {
        if (depth > DepthMax)
            throw new SchemaDataException($"the message is nested more than {DepthMax} levels deep");
        // A group is read once for each group around it.
        budget.Spend(1 + (data.Length / 8) + type.RequiredFields.Length);
        HashSet<int>? seen = type.RequiredFields.Length > 0 ? [] : null;
        for (ProtoInput input = new(data, SchemaDataException.Of); !input.IsEnd; )
        {
            (int number, ProtoWireType wire) = input.ReadTag();
            ProtoMember? member = type.FindField(number) ?? schema.Types.FindExtension(type, number);
            ProtoWireType? expected = member is null ? null : WireTypeOf(member);
            if (wire == expected)
            {
                seen?.Add(number);
                CheckField(member!, wire, ref input, budget, depth);
            }
            else if (wire == ProtoWireType.Bytes && member is { IsRepeated: true, IsGroup: false })
                CheckPacked(number, expected!.Value, input.ReadBytes());
            else
                input.Skip(number, wire);
        }

        if (seen is not null)
            CheckRequired(type, seen);
    }

    private void CheckField(ProtoMember member, ProtoWireType wire, ref ProtoInput input, SchemaBudget budget, int depth)
    {
        int number = member.Field.Number;
        if (member.Type is { Message: not null } inner)
            CheckMessage(inner, wire == ProtoWireType.StartGroup ? input.ReadGroup(number) : input.ReadBytes(), budget, depth + 1);
        else if (member.Field.Type != "string" || schema.File.IsProto2)
            input.Skip(number, wire);
        else if (!Utf8.IsValid(input.ReadBytes()))
            throw new SchemaDataException($"the string {member.FullName} is not UTF-8");
    }
}
