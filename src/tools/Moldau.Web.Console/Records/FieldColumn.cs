using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Operations.Records;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>Represents a JSON field that a list of records shows as a column.</summary>
/// <param name="Name">The path as it was typed.</param>
/// <param name="Path">The path.</param>
internal sealed partial record FieldColumn(string Name, FieldPath Path)
{
    /// <summary>The field of an address that has the columns.</summary>
    public const string Field = "columns";

    /// <summary>An example of that field.</summary>
    public const string Example = "customer.city, total";

    /// <summary>The number of columns that a list can have.</summary>
    public const int CountMax = 8;

    private const int CellBytes = 120,
        SuggestedMax = 16,
        SuggestedDepthMax = 3;

    /// <summary>Parses paths that are separated by commas; none for an empty text.</summary>
    /// <exception cref="PageException">The text is invalid.</exception>
    public static FieldColumn[] Parse(string text)
    {
        if (text.Length > FieldPath.LengthMax)
            throw new PageException(400, $"Columns: the fields may have {FieldPath.LengthMax} characters.");
        List<FieldColumn> columns = [];
        for (int position = 0; position < text.Length; )
        {
            Match next = Column().Match(text, position);
            columns.Add(
                Of(next) ?? throw new PageException(400, $"Columns: '{text[position..]}' is no field. Write them as in '{Example}'.")
            );
            position += next.Length;
        }

        FieldColumn[] distinct = [.. columns.DistinctBy(static each => each.Name)];
        return distinct.Length <= CountMax ? distinct : throw new PageException(400, $"Columns: a list can have {CountMax} fields.");
    }

    /// <summary>Returns the paths of the first fields in the values of records, as far as a list has kept their beginnings.</summary>
    public static string[] Suggest(IEnumerable<FoundRecord> records) =>
        [
            .. records
                .Where(static each => each.Value.IsJson)
                .SelectMany(static each => PathsIn(each.Value.Text))
                .Distinct()
                .Take(SuggestedMax),
        ];

    /// <summary>Returns the field of a record; null if it is missing. The matches of <c>[*]</c> are joined by commas.</summary>
    public RecordText? Read(in PrintedRecord record)
    {
        NullableBytes data = Path.IsOfKey ? record.Key : record.Value;
        if (Path.IsWhole || !FieldPath.MayHaveFields(data.Span))
            return Path.IsWhole && data.HasValue ? RecordText.Of(data, CellBytes) : null;
        List<byte>? found = null;
        Path.Visit(data.Span, (ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json) =>
        {
            byte[] text = TextAt(ref reader, json);
            found?.AddRange(", "u8);
            (found ??= []).AddRange(text);
            return false;
        });
        return found is null ? null : RecordText.Of(found.ToArray(), CellBytes);
    }

    private static FieldColumn? Of(Match parsed)
    {
        try
        {
            return parsed.Success ? new FieldColumn(parsed.Groups["path"].Value, new FieldPath(parsed)) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    // A string loses its quotes. Everything else stays as it is written, so that numbers keep their digits.
    private static byte[] TextAt(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json)
    {
        if (reader.TokenType == JsonTokenType.String)
            return Encoding.UTF8.GetBytes(reader.GetString()!);
        int start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json[start..(int)reader.BytesConsumed].ToArray();
    }

    // Objects are entered, and arrays are not. The text may be cut off anywhere.
    private static List<string> PathsIn(string json)
    {
        List<string> paths = [];
        Stack<string> parents = new([""]);
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(json), isFinalBlock: false, default);
        try
        {
            for (bool goesOn = reader.Read() && reader.TokenType == JsonTokenType.StartObject; goesOn && reader.Read(); )
            {
                if (reader.TokenType == JsonTokenType.EndObject)
                {
                    parents.Pop();
                    continue;
                }

                string path = FieldPath.Join(parents.Peek(), reader.GetString()!);
                goesOn = reader.Read();
                if (goesOn && reader.TokenType == JsonTokenType.StartObject && parents.Count < SuggestedDepthMax)
                {
                    parents.Push(path);
                    continue;
                }

                paths.Add(path);
                goesOn = goesOn && reader.TrySkip();
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The text only begins as JSON does.
        }

        return paths;
    }

    [GeneratedRegex($$"""\G[\s,]* (?<path> {{FieldPath.Pattern}} ) (?: \s*, [\s,]* | \s*\z )""", RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Column();
}
