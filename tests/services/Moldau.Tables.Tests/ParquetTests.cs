using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Decoding;
using Moldau.Tables.Parquet;
using static Moldau.Tables.Tests.MemoryTable;

namespace Moldau.Tables.Tests;

public sealed class ParquetTests
{
    [Fact]
    public void Generated_rows_come_back()
    {
        for (int seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            (JsonObject schema, Func<JsonNode?> generate) = Generate(random, 0);
            string[] rows = [.. Enumerable.Range(0, random.Next(1, 120)).Select(_ => ParquetRows.Show(generate() ?? new JsonObject()))];
            Assert.Equal(rows, new MemoryTable().AddJson(schema.ToJsonString(), rows).Rows());
        }
    }

    [Fact]
    public void A_column_of_several_pages_comes_back()
    {
        string[] rows =
        [
            .. Enumerable
                .Range(0, 1500)
                .Select(static n => $"{{'s':'{n}{new string('x', 1500)}','l':[{string.Join(',', Enumerable.Range(n, 100))}]}}"),
        ];
        Assert.Equal(
            rows,
            new MemoryTable().AddJson("{'properties':{'s':{'type':'string'},'l':{'items':{'type':'integer'}}}}", rows).Rows()
        );
    }

    [Fact]
    public void Runs_and_groups_have_the_bytes_of_the_specification()
    {
        var bytes = new ArrayBufferWriter<byte>();
        HybridRle.Write<int>([0, 1, 2, 3, 4, 5, 6, 7, .. Enumerable.Repeat(5, 9), 1], 3, bytes);
        Assert.Equal("0388C6FA" + "1205" + "03010000", Convert.ToHexString(bytes.WrittenSpan));
    }

    [Fact]
    public void Bounds_leave_out_NaN_and_only_those_of_Parquet_include_both_zeros()
    {
        RecordDecoder decoder = AvroOf("'double'");
        LeafBounds bounds = new MemoryTable()
            .Add(decoder, [.. new[] { double.NaN, 0.0, 2.5 }.Select(BitConverter.GetBytes)])
            .BoundsOf("value");
        Assert.Equal(1, bounds.NaNs);
        Assert.Equal(BitConverter.GetBytes(-0.0), bounds.ForParquet(isUpper: false));
        Assert.Equal(BitConverter.GetBytes(0.0), bounds.ForIceberg(isUpper: false));
        Assert.Equal(BitConverter.GetBytes(2.5), bounds.ForIceberg(isUpper: true));
        Assert.Null(new MemoryTable().Add(decoder, BitConverter.GetBytes(double.NaN)).BoundsOf("value").ForIceberg(isUpper: true));
        LeafBounds floats = new MemoryTable()
            .Add(AvroOf("'float'"), [.. new[] { -1f, -3f, -0f }.Select(BitConverter.GetBytes)])
            .BoundsOf("value");
        Assert.Equal(
            [.. BitConverter.GetBytes(-3f), .. BitConverter.GetBytes(-0f)],
            floats.ForIceberg(false)!.Concat(floats.ForIceberg(true)!)
        );
    }

    [Fact]
    public void A_damaged_page_fails_its_checksum()
    {
        MemoryTable table = new MemoryTable().AddAvro("\"string\"", "'some text'");
        byte[] file = table.Flush()[0];
        StoredChunk chunk = ParquetRows.GroupsOf(file)[0].Chunks[0];
        file[chunk.Start + chunk.SizeBytes - 1] ^= 1;
        Assert.Contains("checksum", Assert.Throws<InvalidDataException>(table.Rows).Message);
    }

    [Theory]
    [InlineData("a", 40, "a", 32, "b")]
    [InlineData("€", 20, "€", 10, "₭")]
    [InlineData("\U0010FFFF", 20, "\U0010FFFF", 8, null)]
    public void Bounds_of_long_texts_are_cut_and_still_enclose_them(string letter, int count, string lower, int kept, string? last)
    {
        LeafBounds bounds = new MemoryTable().Add(RecordDecoder.Of(ColumnFormat.Text, null)!, Repeat(letter, count)).BoundsOf("value");
        Assert.Equal(Repeat(lower, kept), bounds.ForIceberg(isUpper: false));
        Assert.Equal(last is null ? null : [.. Repeat(lower, kept - 1), .. Repeat(last, 1)], bounds.ForIceberg(isUpper: true));

        static byte[] Repeat(string text, int times) => Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(text, times)));
    }

    [Fact]
    public void Bounds_of_decimals_are_signed_and_short()
    {
        string schema = Record("{'name':'f','type':{'type':'bytes','logicalType':'decimal','precision':30}}");
        LeafBounds bounds = new MemoryTable().AddAvro(schema, "{'f':128}", "{'f':-1}").BoundsOf("f");
        Assert.Equal(("FF", "0080"), (Convert.ToHexString(bounds.ForIceberg(false)!), Convert.ToHexString(bounds.ForIceberg(true)!)));
    }

    [Fact]
    public void A_damaged_file_is_read_or_refused()
    {
        MemoryTable table = new MemoryTable().AddJson("{'properties':{'l':{'items':{'type':'string'}}}}", "{'l':['a','a','a','b']}", "{}");
        byte[] file = table.Flush()[0];
        var random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 1500; i++)
        {
            byte[] damaged = [.. file];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            try
            {
                if (ParquetLayout.FooterBytesOf(damaged) > damaged.Length - ParquetLayout.TrailerBytes)
                    continue;
                foreach (
                    StoredRowGroup group in ParquetRows
                        .GroupsOf(damaged)
                        .Where(g => g.Start + g.SizeBytes <= file.Length && g.MemoryBytes < 1 << 20)
                )
                {
                    foreach (TableLeaf leaf in TableLeaf.AllOf(table.Schema))
                        new LoadedRowGroup(group, damaged.AsMemory((int)group.Start)).Append(leaf, new ChunkReader(), new LeafValues());
                }
            }
            catch (InvalidDataException)
            {
                refused++;
            }
        }
        Assert.InRange(refused, 100, 1499);
    }

    private static (JsonObject Schema, Func<JsonNode?> Generate) Generate(Random random, int depth)
    {
        (int nulls, int range) = (random.Next(4), 1 << random.Next(1, 30));
        int kind = depth == 0 ? 4 : random.Next(depth < 4 ? 5 : 3);
        (JsonObject Schema, Func<JsonNode?> Generate)[] parts =
        [
            .. Enumerable
                .Range(
                    0,
                    kind < 3 ? 0
                        : kind == 3 ? 1
                        : random.Next(1, 5)
                )
                .Select(_ => Generate(random, depth + 1)),
        ];
        var schema = new JsonObject { ["type"] = new[] { "boolean", "integer", "string", "array", "object" }[kind] };
        if (kind == 3)
            schema["items"] = parts[0].Schema;
        if (kind == 4)
            schema["properties"] = new JsonObject(parts.Select(static (part, i) => KeyValuePair.Create($"f{i}", (JsonNode?)part.Schema)));
        return (schema, () => random.Next(4) < nulls ? null : Value());

        JsonNode Value() =>
            kind switch
            {
                0 => (JsonNode)(random.Next(2) == 0),
                1 => random.Next(-range, range),
                2 => $"s{random.Next(range)}",
                3 => new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => parts[0].Generate())]),
                _ => new JsonObject(
                    parts.Select(static (part, i) => KeyValuePair.Create($"f{i}", part.Generate())).Where(static p => p.Value is not null)
                ),
            };
    }
}
