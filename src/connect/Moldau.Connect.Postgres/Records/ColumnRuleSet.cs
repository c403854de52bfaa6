using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Moldau.Connect.Postgres;

/// <summary>
/// Represents the keys that mask, hash, truncate or annotate columns. The first rule that matches a column applies, in that order.
/// </summary>
internal sealed partial class ColumnRuleSet
{
    private readonly List<(RuleKind Kind, NamePatterns Columns, Rule Apply)> rules = [];
    private readonly NamePatterns annotatedColumns;
    private readonly NamePatterns annotatedTypes;

    /// <exception cref="ConfigException">A key is not understood. Ignoring it would publish what it was to hide.</exception>
    public ColumnRuleSet(ConnectConfig config)
    {
        annotatedColumns = new("column.propagate.source.type", config.GetStringOrNull("column.propagate.source.type"));
        annotatedTypes = new("datatype.propagate.source.type", config.GetStringOrNull("datatype.propagate.source.type"));
        foreach ((string key, string columns) in config.Originals)
        {
            if (key.StartsWith("column.mask.", StringComparison.Ordinal) || key.StartsWith("column.truncate.", StringComparison.Ordinal))
                Add(key, columns);
        }
        rules = [.. rules.OrderBy(static rule => rule.Kind)];
    }

    private delegate (Schema Schema, Func<object?, object?>? Change) Rule(Column column, Schema schema);

    private enum RuleKind
    {
        Mask,
        Hash,
        Truncate,
    }

    /// <summary>Gets the patterns for names of columns.</summary>
    public IEnumerable<NamePatterns> ColumnPatterns => rules.Select(static rule => rule.Columns).Append(annotatedColumns);

    /// <summary>Gets the patterns of the columns that are masked or hashed.</summary>
    public IEnumerable<NamePatterns> MaskPatterns =>
        rules.Where(static rule => rule.Kind != RuleKind.Truncate).Select(static rule => rule.Columns);

    public NamePatterns TypePatterns => annotatedTypes;

    /// <summary>Returns the schema of a column's field in values, and the function that its values pass through, if any.</summary>
    public (Schema Schema, Func<object?, object?>? Change) Apply(Target table, Column column, Schema schema)
    {
        if (rules.Find(rule => rule.Columns.MatchesColumn(table.Aliases, column.Name)).Apply is { } apply)
            return apply(column, schema);
        string type = JdbcSize.TypeName(column);
        if (!annotatedColumns.MatchesColumn(table.Aliases, column.Name) && !annotatedTypes.MatchesColumn(table.Aliases, type))
            return (schema, null);
        (int length, int? scale) = JdbcSize.Of(column);
        Schema annotated = schema
            .WithParameter("__debezium.source.column.type", type.ToUpperInvariant())
            .WithParameter("__debezium.source.column.length", Invariant($"{length}"));
        if (scale is not null)
            annotated = annotated.WithParameter("__debezium.source.column.scale", Invariant($"{scale}"));
        return (annotated.WithParameter("__debezium.source.column.name", column.Name), null);
    }

    private static object? Cut(object? value, int length) =>
        value switch
        {
            string text when text.Length > length => text[..(length > 0 && char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)],
            byte[] bytes when bytes.Length > length => bytes[..length],
            _ => value,
        };

    private static Rule Truncate(int length) =>
        (column, schema) =>
            JdbcSize.Of(column).Length > length
                ? (schema.WithParameter("truncateLength", Invariant($"{length}")), value => Cut(value, length))
                : (schema, null);

    // A masked column of another type than characters is read as its text, which has no declared length.
    private static Rule Mask(Func<string?, int, object?> mask) =>
        (column, schema) =>
        {
            int length = column.Type.IsCharacters ? JdbcSize.Of(column).Length : int.MaxValue;
            // The default is the value of many rows, and with replace.null.with.default also stands for NULL.
            object? shownDefault = schema.DefaultValue is null ? null : mask((string)schema.DefaultValue, length);
            Schema masked = schema.WithParameter("masked", "true") with { DefaultValue = shownDefault };
            return (masked, value => mask((string?)value, length));
        };

    private static Rule Hash(string shownKey, string algorithm, byte[] salt, bool isPlain)
    {
        HashAlgorithmName name = new(algorithm.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant());
        if (name.Name is not ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512"))
            throw new ConfigException(shownKey, $"'{algorithm}' is not one of MD5, SHA-1, SHA-256, SHA-384 and SHA-512");
        return Mask((text, length) => text is null ? null : Cut(Digest(text), length));

        string Digest(string text)
        {
            byte[] salted = [.. salt, .. isPlain ? Encoding.UTF8.GetBytes(text) : Serialized(text)];
            return Convert.ToHexStringLower(CryptographicOperations.HashData(name, salted));
        }
    }

    // Java's serialization of a string: a header, the length, and each UTF-16 unit by itself in UTF-8, with two bytes for zero.
    private static byte[] Serialized(string text)
    {
        List<byte> units = [];
        foreach (char c in text)
        {
            if (c is > '\0' and < '\x80')
                units.Add((byte)c);
            else if (c < 0x800)
                units.AddRange((byte)(0xc0 | (c >> 6)), (byte)(0x80 | (c & 0x3f)));
            else
                units.AddRange((byte)(0xe0 | (c >> 12)), (byte)(0x80 | ((c >> 6) & 0x3f)), (byte)(0x80 | (c & 0x3f)));
        }
        byte[] length = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(length, units.Count);
        return units.Count <= ushort.MaxValue
            ? [0xac, 0xed, 0, 5, 0x74, .. length[^2..], .. units]
            : [0xac, 0xed, 0, 5, 0x7c, .. length, .. units];
    }

    [GeneratedRegex(
        @"^column\.(?:(?<kind>truncate\.to|mask\.with)\.(?<length>[0-9]{1,6})\.chars"
            + @"|mask\.hash\.(?<v2>v2\.)?(?<hash>[^.]+)\.with\.salt\.(?<salt>.+))$"
    )]
    private static partial Regex Key();

    private void Add(string key, string columns)
    {
        Match match = Key().Match(key);
        // The salt is a secret.
        string shown = key.Split(".salt.")[0];
        if (!match.Success)
            throw new ConfigException(
                shown,
                "must be column.truncate.to.N.chars, column.mask.with.N.chars or column.mask.hash[.v2].ALGORITHM.with.salt.SALT"
            );
        if (match.Groups["hash"] is { Success: true, Value: var algorithm })
        {
            byte[] salt = Encoding.UTF8.GetBytes(match.Groups["salt"].Value);
            rules.Add((RuleKind.Hash, new(shown, columns), Hash(shown, algorithm, salt, match.Groups["v2"].Success)));
            return;
        }
        string stars = new('*', int.Parse(match.Groups["length"].ValueSpan, CultureInfo.InvariantCulture));
        if (match.Groups["kind"].Value == "mask.with")
            rules.Add((RuleKind.Mask, new(key, columns), Mask((_, _) => stars)));
        else
            rules.Add((RuleKind.Truncate, new(key, columns), Truncate(stars.Length)));
    }
}
