using System.Globalization;

namespace Moldau.Protocol.Messages;

/// <summary>
/// A line of a schema file that Apache Kafka does not have: a private tagged field of a message, a field of a <c>payload</c>, or one of
/// <c>constants</c>.
/// </summary>
internal sealed class PrivateField
{
    /// <summary>The lowest private tag, "MO" in ASCII. Kafka numbers its tags from 0, and other vendors from 10,000.</summary>
    public const int LowestTag = 0x4D4F;

    /// <summary>Parses <c>NAME TYPE [= VALUE] [private 0xTAG]</c>.</summary>
    public PrivateField(SchemaLine line, StructSchema? owner)
    {
        (Name, Type, Owner) = (line.Next("the field's name"), line.Next("the field's type"), owner);
        Value = line.TryTake("=") ? line.Next("the value") : null;
        Tag = line.TryTake("private") ? ParseTag(line) : null;
        if (!line.AtEnd)
            throw line.Error($"unexpected '{line.Peek}'");
        Comment = line.Comment is { Length: > 0 } words ? words : throw line.Error($"{Name} needs a comment, which the manual shows");
    }

    public string Name { get; }

    public string Type { get; }

    /// <summary>Gets the value of a constant.</summary>
    public string? Value { get; }

    /// <summary>Gets the tag; null in a payload.</summary>
    public int? Tag { get; }

    /// <summary>Gets the struct whose tagged section has the field; null for that of the message.</summary>
    public StructSchema? Owner { get; }

    public string Comment { get; }

    private static int ParseTag(SchemaLine line)
    {
        string word = line.Next("the tag");
        return
            word.StartsWith("0x", StringComparison.Ordinal)
            && int.TryParse(word.Remove(0, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int tag)
            && tag >= LowestTag
            ? tag
            : throw line.Error($"'{word}' is not a private tag: expected 0x{LowestTag:X} or higher");
    }
}
