using System.Text;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Collects the indented lines of a .proto file. Empty lines have the blanks of their level too, as in Confluent's registry.
/// </summary>
internal sealed class ProtoLines
{
    private readonly StringBuilder text = new();
    private readonly SchemaBudget budget = new(
        SchemaLimits.ExpandedCharsMax,
        "with its indentation and full names, the schema has",
        "characters"
    );
    private bool isLineStart = true;

    public int Level { get; set; }

    /// <exception cref="SchemaException">The text becomes too long.</exception>
    public void Write(string part)
    {
        int blanks = isLineStart ? 2 * Level : 0;
        budget.Spend(blanks + part.Length);
        text.Append(' ', blanks).Append(part);
        isLineStart = false;
    }

    public void WriteLine(string part = "")
    {
        Write(part);
        text.Append('\n');
        isLineStart = true;
    }

    public override string ToString() => text.ToString();
}
