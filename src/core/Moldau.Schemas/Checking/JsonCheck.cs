using System.Text.Json;
using System.Text.Unicode;
using Moldau.Schemas.Json;

namespace Moldau.Schemas.Checking;

/// <summary>Checks that bytes are one JSON value in UTF-8 (RFC 8259), and that a JSON schema allows it.</summary>
internal sealed class JsonCheck(ParsedJsonSchema schema) : DataCheck(schema.Name)
{
    /// <inheritdoc/>
    protected override string? Check(ReadOnlySpan<byte> data, SchemaBudget budget)
    {
        if (!Utf8.IsValid(data))
            return "it is not JSON: it is not UTF-8";
        try
        {
            var reader = new Utf8JsonReader(data, new JsonReaderOptions { MaxDepth = SchemaLimits.DataDepthMax });
            reader.Read();
            reader.Skip();
            // Throws unless only white space follows.
            reader.Read();
            return schema.FindViolation(data, budget);
        }
        catch (JsonException malformed)
        {
            // The message of the exception quotes the data.
            return $"it is not JSON, or is nested more than {SchemaLimits.DataDepthMax} levels deep: "
                + $"see byte {malformed.BytePositionInLine} of line {malformed.LineNumber + 1}";
        }
        catch (InvalidOperationException)
        {
            return "it is not JSON: a string has half of a surrogate pair";
        }
        catch (ArgumentOutOfRangeException)
        {
            return "the exponent of a number is too large to compare it";
        }
    }
}
