using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using static Moldau.Connect.Postgres.ColumnType;

namespace Moldau.Connect.Postgres;

/// <summary>Maps PostgreSQL's types to schemas and values as Debezium does, in the modes of one connector.</summary>
/// <param name="moneyScale">The number of digits after the point that the server's locale gives <c>money</c>.</param>
internal sealed class TypeMap(ValueSettings settings, int moneyScale)
{
    private static readonly object True = true,
        False = false;

    private readonly string placeholder = Encoding.UTF8.GetString(settings.Placeholder);

    /// <summary>Gets the form of a value as PostgreSQL's text.</summary>
    public ColumnType PlainText => Text(Schema.String);

    /// <summary>Returns the setting with which a field holds all values of a type, or null if there is none.</summary>
    public static string? ModeThatHoldsAll(SqlType declared)
    {
        SqlType type = declared.Resolve(-1).Type;
        return (type.Element?.Resolve(-1).Type ?? type).Name switch
        {
            "numeric" or "money" => "decimal.handling.mode=string",
            "interval" => "interval.handling.mode=string",
            "date" or "time" or "timestamp" => "time.precision.mode=isostring",
            _ => null,
        };
    }

    /// <summary>Returns the schema of bytes in a <c>binary.handling.mode</c>, and how they are encoded.</summary>
    public static (Schema Schema, Func<byte[], object> Encode) Binary(BinaryMode mode) =>
        mode switch
        {
            BinaryMode.Base64 => (Schema.String, static bytes => Convert.ToBase64String(bytes)),
            BinaryMode.Base64UrlSafe => (Schema.String, static bytes => Convert.ToBase64String(bytes).Replace('+', '-').Replace('/', '_')),
            BinaryMode.Hex => (Schema.String, static bytes => Convert.ToHexStringLower(bytes)),
            _ => (Schema.Bytes, static bytes => bytes),
        };

    public static byte[] FromHex(ReadOnlySpan<byte> digits)
    {
        byte[] bytes = new byte[digits.Length / 2];
        return Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done ? bytes : throw new FormatException();
    }

    public static T Number<T>(ReadOnlySpan<byte> text)
        where T : INumber<T> => T.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Returns the form of a type, or null if its columns are left out.</summary>
    public ColumnType? Find(SqlType declared, int declaredModifier)
    {
        (SqlType type, int modifier) = declared.Resolve(declaredModifier);
        if (type.Labels is { } labels)
            return Text(Named(Schema.String, "data.Enum").WithParameter("allowed", string.Join(',', labels)));
        if (type.Element is { } element)
            return ArrayOf(element, modifier);
        return Scalar(type.Name, modifier)
            ?? Textual(type.Name)
            ?? TimeTypes.Find(type.Name, modifier, settings.Times, settings.HasTextIntervals)
            ?? SpatialTypes.Find(type.Name)
            ?? Unknown();
    }

    private static ColumnType Numeric<T>(Schema schema)
        where T : INumber<T> => new(schema, static text => Number<T>(text), T.Zero);

    // The last bit is the lowest of the first byte, and bytes of zeros at the end are left out.
    private static byte[] ParseBits(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart((byte)'0');
        byte[] bytes = new byte[(text.Length + 7) / 8];
        for (int i = 0; i < text.Length; i++)
            bytes[i / 8] |= (byte)((text[^(i + 1)] & 1) << (i % 8));
        return bytes;
    }

    private ColumnType? Unknown() =>
        settings.Unknown switch
        {
            UnknownTypes.Text => PlainText,
            UnknownTypes.Bytes => Bytes(static text => text.ToArray(), []),
            _ => null,
        };

    private ColumnType? Scalar(string name, int modifier) =>
        name switch
        {
            "bool" => new(Schema.Boolean, static text => text is [(byte)'t', ..] ? True : False, False),
            "int2" => Numeric<short>(Schema.Int16),
            "int4" => Numeric<int>(Schema.Int32),
            "int8" or "oid" => Numeric<long>(Schema.Int64),
            "float4" => Numeric<float>(Schema.Float32),
            "float8" => Numeric<double>(Schema.Float64),
            "numeric" => DecimalTypes.Numeric(modifier, settings.Decimals),
            "money" => DecimalTypes.Money(moneyScale, settings.MoneyScale, settings.Decimals),
            "bytea" => Bytes(static text => FromHex(text[2..]), @"\x"u8),
            "bit" or "varbit" when modifier == 1 => new(Schema.Boolean, static text => text is [(byte)'1'] ? True : False, False),
            "bit" or "varbit" => Of(
                Named(Schema.Bytes, "data.Bits").WithParameter("length", Invariant($"{(modifier < 0 ? int.MaxValue : modifier)}")),
                static text => ParseBits(text),
                []
            ) with
            {
                Unavailable = settings.Placeholder,
            },
            "hstore" => CollectionTypes.Hstore(asMap: settings.HasHstoreMaps, placeholder),
            _ => null,
        };

    private ColumnType? Textual(string name) =>
        name switch
        {
            "text" or "varchar" or "bpchar" or "char" or "name" or "citext" or "isbn" => Text(Schema.String),
            "inet" or "cidr" or "macaddr" or "macaddr8" => Text(Schema.String),
            "int4range" or "int8range" or "numrange" or "daterange" or "tsrange" or "tstzrange" => Text(Schema.String),
            "uuid" => Text(Named(Schema.String, "data.Uuid")),
            "json" or "jsonb" => Text(Named(Schema.String, "data.Json")),
            "xml" => Text(Named(Schema.String, "data.Xml")),
            "ltree" => Text(Named(Schema.String, "data.Ltree")),
            "tsvector" => Text(Named(Schema.String, "data.Tsvector")),
            _ => null,
        };

    private ColumnType Text(Schema schema) => new(schema, static text => Encoding.UTF8.GetString(text), "") { Unavailable = placeholder };

    private ColumnType Bytes(Func<ReadOnlySpan<byte>, byte[]> parse, ReadOnlySpan<byte> empty)
    {
        (Schema schema, Func<byte[], object> encode) = Binary(settings.Binary);
        return Of(schema, text => encode(parse(text)), empty) with
        {
            Unavailable = schema.Type == DataType.Bytes ? settings.Placeholder : placeholder,
        };
    }

    private ColumnType? ArrayOf(SqlType element, int modifier)
    {
        // Debezium leaves these out, even with include.unknown.datatypes.
        bool isLeftOut = element.Name is "money" or "name" or "interval" or "varbit" or "xml" or "point" or "refcursor";
        if ((isLeftOut && settings.HasDebeziumsColumns) || Find(element, modifier) is not { } item)
            return null;
        object?[]? unavailable = item switch
        {
            _ when element.Name == "uuid" => [UuidOfPlaceholder()],
            { Schema.Logical: not LogicalType.None } => null,
            { Schema.Type: DataType.Int32 } => [.. settings.Placeholder.Select(static b => (object)(int)(sbyte)b)],
            { Schema.Type: DataType.Int64 } => [.. settings.Placeholder.Select(static b => (object)(long)(sbyte)b)],
            { Unavailable: { } value } => [value],
            _ => null,
        };
        byte separator = (byte)(
            element.Name switch
            {
                "box" => ';',
                "geometry" or "geography" => ':',
                _ => ',',
            }
        );
        Schema schema = Schema.Array(element.Labels is null ? item.Schema.Optional() : item.Schema);
        return new(schema, Parse, Array.Empty<object?>()) { Unavailable = unavailable, IsArray = true };

        // The elements of an array of enums are required, so the field cannot hold one with a NULL.
        object? Parse(ReadOnlySpan<byte> text) =>
            CollectionTypes.ParseArray(text, separator, item.Parse) is { } all && (element.Labels is null || !all.Contains(null))
                ? all
                : null;
    }

    // A UUID of version 3, without a namespace.
    private string UuidOfPlaceholder()
    {
        byte[] hash = CryptographicOperations.HashData(HashAlgorithmName.MD5, settings.Placeholder);
        hash[6] = (byte)((hash[6] & 0x0f) | 0x30);
        hash[8] = (byte)((hash[8] & 0x3f) | 0x80);
        return new Guid(hash, bigEndian: true).ToString();
    }
}
