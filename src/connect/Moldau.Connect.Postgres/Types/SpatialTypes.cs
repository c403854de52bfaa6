using System.Buffers.Binary;
using System.Numerics;
using Moldau.Encodings;
using static Moldau.Connect.Postgres.ColumnType;

namespace Moldau.Connect.Postgres;

/// <summary>Maps PostgreSQL's geometric types, and those of PostGIS and pgvector. Shapes are in well-known binary (WKB).</summary>
internal static class SpatialTypes
{
    private const int WkbPoint = 1,
        WkbLine = 2,
        WkbPolygon = 3;

    private static readonly (string, Schema) Srid = ("srid", Schema.Int32.Optional());

    private static readonly Schema Point = Documented(
        "geometry.Point",
        "Geometry (POINT)",
        [("x", Schema.Float64), ("y", Schema.Float64), ("wkb", Schema.Bytes.Optional()), Srid]
    );

    private static readonly Schema Geometry = Documented(
        "geometry.Geometry",
        "Geometry",
        [("wkb", Schema.Bytes), Srid, ("extensions", Schema.Map(Schema.String, Schema.String).Optional())]
    ) with
    {
        Version = 2,
        IsOptional = true,
    };

    private static readonly Schema Geography = Documented("geometry.Geography", "Geography", [("wkb", Schema.Bytes), Srid]);
    private static readonly Schema Circle = Documented(
        "geometry.Circle",
        "Geometry (CIRCLE)",
        [("center", Point), ("radius", Schema.Float64)]
    );

    private static readonly Schema Line = Documented(
        "geometry.Line",
        "Geometry (LINE)",
        [("a", Schema.Float64), ("b", Schema.Float64), ("c", Schema.Float64)]
    );

    private static readonly Schema SparseVector = Documented(
        "SparseDoubleVector",
        "Sparse double vector",
        [("dimensions", Schema.Int16), ("vector", Schema.Map(Schema.Int16, Schema.Float64))]
    );

    private static ReadOnlySpan<byte> EmptyCollection => "010700000000000000"u8;

    public static ColumnType? Find(string name) =>
        name switch
        {
            "point" => Of(Point, static text => ToPoint(Numbers<double>(text)), "(0,0)"u8),
            "circle" => Of(
                Circle,
                static text => Numbers<double>(text) is var n ? new Struct(Circle, [ToPoint(n), n[2]]) : null,
                "<(0,0),0>"u8
            ),
            "line" => Of(Line, static text => new Struct(Line, Boxed(Numbers<double>(text))), "{0,1,0}"u8),
            "box" => Of(Geometry, static text => Box(Numbers<double>(text)), "(0,0),(1,1)"u8),
            "lseg" => Of(Geometry, static text => Shape(WkbLine, Numbers<double>(text), "lseg"), "[(0,0),(1,0)]"u8),
            "path" => Of(
                Geometry,
                static text => Shape(WkbLine, Numbers<double>(text), "path", isClosed: text[0] == '('),
                "[(0,0),(1,0)]"u8
            ),
            "polygon" => Of(Geometry, static text => Polygon(Numbers<double>(text)), "((0,0),(1,0),(0,1))"u8),
            "geometry" => Of(Geometry, static text => FromExtendedWkb(Geometry, text), EmptyCollection),
            "geography" => Of(Geography, static text => FromExtendedWkb(Geography, text), EmptyCollection),
            "vector" => Of(Named(Schema.Array(Schema.Float64), "data.DoubleVector"), static text => Boxed(Numbers<double>(text)), "[]"u8),
            "halfvec" => Of(Named(Schema.Array(Schema.Float32), "data.FloatVector"), static text => Boxed(Numbers<float>(text)), "[]"u8),
            "sparsevec" => Of(SparseVector, static text => ToSparseVector(Numbers<double>(text)), "{}/0"u8),
            _ => null,
        };

    private static Schema Documented(string name, string doc, (string, Schema)[] fields) =>
        Named(Schema.Struct(fields), "data." + name) with
        {
            Doc = doc,
        };

    private static List<T> Numbers<T>(ReadOnlySpan<byte> text)
        where T : INumber<T>
    {
        List<T> numbers = [];
        foreach (Range range in text.SplitAny("()[]{}<>,:/"u8))
        {
            if (!text[range].IsEmpty)
                numbers.Add(TypeMap.Number<T>(text[range]));
        }
        return numbers;
    }

    private static object?[] Boxed<T>(List<T> numbers) => [.. numbers.Cast<object?>()];

    private static Struct ToPoint(List<double> n) => new(Point, [n[0], n[1], Wkb(WkbPoint, [n[0], n[1]]), null]);

    private static Struct Box(List<double> n) => Shape(WkbPolygon, [n[0], n[1], n[0], n[3], n[2], n[3], n[2], n[1], n[0], n[1]], "box");

    private static Struct Polygon(List<double> n) => Shape(WkbPolygon, (n[0], n[1]) == (n[^2], n[^1]) ? n : [.. n, n[0], n[1]], "polygon");

    private static Struct Shape(int kind, List<double> coordinates, string type, bool? isClosed = null)
    {
        OrderedDictionary<object, object?> extensions = new() { ["type"] = type };
        if (isClosed is { } closed)
            extensions["closed"] = closed ? "true" : "false";
        return new(Geometry, [Wkb(kind, coordinates), null, extensions]);
    }

    private static byte[] Wkb(int kind, List<double> coordinates)
    {
        using MemoryStream bytes = new();
        using BinaryWriter littleEndian = new(bytes);
        littleEndian.Write((byte)1);
        littleEndian.Write(kind);
        if (kind == WkbPolygon)
            littleEndian.Write(1); // The number of rings.
        if (kind != WkbPoint)
            littleEndian.Write(coordinates.Count / 2);
        coordinates.ForEach(littleEndian.Write);
        return bytes.ToArray();
    }

    // A byte for the byte order, the type, and the SRID if a flag of the type says so.
    private static Struct FromExtendedWkb(Schema schema, ReadOnlySpan<byte> hex)
    {
        const int hasSrid = 0x2000_0000;
        byte[] wkb = TypeMap.FromHex(hex);
        return new Struct(schema).Put("wkb", wkb).Put("srid", (Read(1) & hasSrid) == 0 ? null : Read(5));

        int Read(int at) =>
            wkb[0] == 0 ? BinaryPrimitives.ReadInt32BigEndian(wkb.AsSpan(at)) : BinaryPrimitives.ReadInt32LittleEndian(wkb.AsSpan(at));
    }

    // The text is {1:0.5,3:2}/5: indexes with their values, and the number of dimensions.
    private static Struct ToSparseVector(List<double> numbers)
    {
        double[][] entries = JavaMapOrder.Of(numbers[..^1].Chunk(2), static entry => (int)entry[0], capacity: numbers.Count / 2);
        OrderedDictionary<object, object?> vector = new(
            entries.Select(static e => KeyValuePair.Create<object, object?>(checked((short)e[0]), e[1]))
        );
        return new(SparseVector, [checked((short)numbers[^1]), vector]);
    }
}
