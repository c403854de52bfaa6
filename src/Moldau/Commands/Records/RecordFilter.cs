using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Operations;
using Moldau.Operations.Records;
using Moldau.Protocol.Batches;

namespace Moldau.Commands.Records;

/// <summary>Selects the records that <c>moldau consume</c> prints, by key, headers and value.</summary>
internal sealed class RecordFilter
{
    public static readonly Option<string[]> Key = new("--key")
    {
        Description = "Only records with this key; repeatable, to allow several.",
        HelpName = "TEXT",
    };
    public static readonly Option<string[]> Header = new("--header")
    {
        Description = "Only records with this header; repeatable, to require several.",
        HelpName = "NAME[=VALUE]",
    };
    public static readonly Option<string?> Grep = new("--grep")
    {
        Description = "Only records whose value matches this regular expression. (?i) at its start ignores case.",
        HelpName = "REGEX",
    };

    public static readonly Option<string?> Where = new("--where")
    {
        Description = $"Only records whose JSON meets conditions, such as '{FieldCondition.Example}'.",
        HelpName = "TEXT",
    };

    private readonly byte[][] keys;
    private readonly (byte[] Name, byte[]? Value)[] headers;
    private readonly Regex? value;

    private RecordFilter(byte[][] keys, (byte[] Name, byte[]? Value)[] headers, Regex? value, FieldFilter fields)
    {
        Fields = fields;
        this.keys = keys;
        this.headers = headers;
        this.value = value;
    }

    /// <summary>Gets the conditions on JSON fields.</summary>
    public FieldFilter Fields { get; }

    /// <summary>Returns the filter that the options of a command describe; null if all records are selected.</summary>
    /// <exception cref="UsageException">The regular expression or a condition is invalid.</exception>
    public static RecordFilter? Of(ParseResult parsed)
    {
        string[] keys = parsed.GetValue(Key)!,
            headers = parsed.GetValue(Header)!;
        string? value = parsed.GetValue(Grep);
        FieldFilter fields = ParseConditions(parsed.GetValue(Where) ?? "");
        return keys.Length + headers.Length == 0 && value is null && fields.TakesAll
            ? null
            : new RecordFilter(
                [.. keys.Select(Encoding.UTF8.GetBytes)],
                [.. headers.Select(ParseHeader)],
                value is null ? null : Parse(value),
                fields
            );
    }

    /// <summary>Returns whether a record is selected.</summary>
    public bool Matches(in PrintedRecord record) =>
        (keys.Length == 0 || HasKey(record.Key))
        && HasHeaders(record.Headers)
        && (value is null || MatchesValue(record.Value))
        && Fields.Matches(record.Key, record.Value);

    private bool HasKey(NullableBytes key)
    {
        foreach (byte[] wanted in keys)
        {
            if (key.HasValue && key.Span.SequenceEqual(wanted))
                return true;
        }

        return false;
    }

    private bool HasHeaders(RecordHeaders present)
    {
        foreach ((byte[] name, byte[]? wanted) in headers)
        {
            bool isFound = false;
            foreach (RecordHeader header in present)
                isFound |=
                    header.Key.Span.SequenceEqual(name)
                    && (wanted is null || (header.Value.HasValue && header.Value.Span.SequenceEqual(wanted)));
            if (!isFound)
                return false;
        }

        return true;
    }

    private bool MatchesValue(NullableBytes bytes)
    {
        if (!bytes.HasValue)
            return false;
        char[] text = ArrayPool<char>.Shared.Rent(Encoding.UTF8.GetMaxCharCount(bytes.Span.Length));
        bool matches = value!.IsMatch(text.AsSpan(0, Encoding.UTF8.GetChars(bytes.Span, text)));
        ArrayPool<char>.Shared.Return(text);
        return matches;
    }

    private static (byte[] Name, byte[]? Value) ParseHeader(string text)
    {
        int equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals < 0
            ? (Encoding.UTF8.GetBytes(text), null)
            : (Encoding.UTF8.GetBytes(text[..equals]), Encoding.UTF8.GetBytes(text[(equals + 1)..]));
    }

    private static FieldFilter ParseConditions(string text)
    {
        try
        {
            return new FieldFilter(text.Trim());
        }
        catch (UsageException e)
        {
            throw new UsageException($"--where: {e.Message}");
        }
    }

    private static Regex Parse(string text)
    {
        try
        {
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"--grep {text}: {e.Message}");
        }
    }
}
