using System.Net;
using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Web.Tests;

/// <summary>Selects records by their JSON fields, and shows them with the deserializers that the reader chooses.</summary>
public abstract class RecordChoiceTests(ClusterSource clusters)
{
    private const string Topic = "orders";

    [Fact]
    public async Task Fields_select_the_records_of_the_list_the_tail_and_the_download()
    {
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        foreach (
            (string key, string value) in new[]
            {
                ("a", """{"total":5}"""),
                ("b", """{"total":50}"""),
                ("c", "total 50"),
                ("""{"id":1}""", """{"total":70}"""),
            }
        )
            await cluster.ProduceAsync(Topic, key, value);

        string query = $"topic={Topic}&where={Uri.EscapeDataString("total > 10")}",
            page = await cluster.Browser.PageAsync($"records?{query}");
        Assert.Equal(["3", "1"], OffsetsIn(page));
        Assert.Equal(["3", "1"], OffsetsIn(await cluster.Browser.PageAsync(PageText.LinkTo(page, "Live tail"))));
        string file = await cluster.Browser.PageAsync(PageText.LinkTo(page, "Download all"));
        Assert.Equal(2, file.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Equal(["3"], OffsetsIn(await cluster.Browser.PageAsync($"records?{query}%20and%20key.id=1")));

        foreach (string field in new[] { "where", "key-as" })
        {
            (HttpStatusCode status, page) = await cluster.Browser.OpenAsync(
                $"records?topic={Topic}&{field}={Uri.EscapeDataString("\"><script>")}"
            );
            Assert.Equal(HttpStatusCode.BadRequest, status);
            Assert.Contains("&quot;&gt;&lt;script&gt;", page, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_chosen_deserializer_decides_what_is_shown_and_searched()
    {
        (string Format, string Hex, string Shown)[] cases =
        [
            ("integer", "7fffffffffffffff", "9223372036854775807"),
            // Looks like the id of a schema.
            ("integer", "000000000100002a", "16777258"),
            ("integer", "fffffffe", "-2"),
            ("float", "3ff8000000000000", "1.5"),
            ("float", "3dcccccd", "0.1"),
            ("uuid", "00112233445566778899aabbccddeeff", "00112233-4455-6677-8899-aabbccddeeff"),
            ("text", "003c623e", "␀<b>"),
            ("hex", "6869", "6869"),
            ("base64", "686921", "aGkh"),
        ];
        await using ConsoleCluster cluster = await clusters.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        foreach ((string format, string hex, string shown) in cases)
        {
            await cluster.ProduceAsync(new ProducerRecord(Topic, Convert.FromHexString(hex), Convert.FromHexString(hex)));
            string page = await cluster.Browser.PageAsync(
                $"records?topic={Topic}&key-as={format}&value-as={format}&key={Uri.EscapeDataString(shown)}"
            );
            string[] row = Assert.Single(PageText.Rows(page));
            Assert.Equal([shown, shown], row[3..5]);
            Assert.Contains(
                $"{WebUtility.HtmlEncode(shown)}</pre>",
                await cluster.Browser.PageAsync(PageText.LinkTo(page, row[0])),
                StringComparison.Ordinal
            );
        }

        string mixed = await cluster.Browser.PageAsync($"records?topic={Topic}&value-as=integer&where=value%3C0");
        Assert.Equal(["2"], OffsetsIn(mixed));
        Assert.Contains(
            "The value at offset 5 of orders-0 is not decoded: it has 16 bytes instead of 1, 2, 4 or 8.",
            mixed,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Avro", """{"type":"record","name":"Order","fields":[{"name":"total","type":"int"}]}""", "\u0054")]
    [InlineData("Protobuf", """syntax = "proto3"; message Order { int32 total = 1; }""", "\u0008\u002a")]
    public async Task Data_without_an_id_is_decoded_with_the_latest_schema(string type, string schema, string data)
    {
        await using ConsoleCluster cluster = await clusters.StartWithRegistryAsync();
        await cluster.CreateTopicAsync(Topic);
        await cluster.ProduceAsync(new ProducerRecord(Topic, Encoding.ASCII.GetBytes(data)));
        string address = $"records?topic={Topic}&value-as=schema&where=total=42";
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.Browser.OpenAsync(address)).Status);

        await cluster.Browser.ActAsync("register-schema", ("subject", $"{Topic}-value"), ("type", type), ("schema", schema));
        Assert.Equal("""{"total":42}""", Assert.Single(PageText.Rows(await cluster.Browser.PageAsync(address)))[4]);
    }

    private static string[] OffsetsIn(string page) => [.. PageText.Rows(page).Select(static row => row[2])];

    public sealed class OnMoldau() : RecordChoiceTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : RecordChoiceTests(kafka);
}
