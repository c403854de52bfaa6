using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Report;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures each page of the web console with the usual amount of data, and with ten times as much.</summary>
internal sealed class ConsolePagesCell()
    : LifeCell(
        "console-pages",
        "each page of the console with 1,000 topics, groups, subjects, users, ACLs, quotas and clients, 200 partitions, and JSON records of 60 KB and 1 MB",
        [.. Pages.SelectMany(static page => (Figure[])[new($"ms for {page.Name}"), new($"growth of {page.Name}")])]
    )
{
    private const int Usual = 100,
        Factor = 10,
        UsualPartitions = 20,
        UsualRecordBytes = 6000,
        LargestRecordBytes = 1_000_000,
        Requests = 11,
        ParallelClients = 16;

    private static readonly TimeSpan LongestPreparation = TimeSpan.FromMinutes(3),
        PollPause = TimeSpan.FromMilliseconds(200);

    // {0} is the name of the group, subject, table, mirror and connector of one size, and of a topic that grows in partitions. The topic
    // large-{0} grows in the size of its records. One that grew in both would have a hundred times the data.
    private static readonly (string Name, string Address)[] Pages =
    [
        ("a record of 1 MB", "record?topic=large-{0}&partition=1&offset=0"),
        ("a record of 60 KB", "record?topic=large-{0}&partition=0&offset=0"),
        ("the download of a value", "value?topic=large-{0}&partition=1&offset=0"),
        .. PagesOfRecords("{0}", "many partitions"),
        .. PagesOfRecords("large-{0}", "large records"),
        ("the choice of a topic", "records"),
        ("the overview", ""),
        ("topics", "topics"),
        ("sorted topics", "topics?sort=-bytes"),
        ("a search for topics", "topics?q=many-1"),
        ("a topic", "topic?name={0}"),
        ("groups", "groups"),
        ("a group", "group?id={0}"),
        ("a reset", "offsets?id={0}&to=end"),
        ("schemas", "schemas"),
        ("a schema", "schema?subject={0}"),
        ("the schema editor", "edit-schema?subject={0}"),
        ("a table", "table?name={0}"),
        ("a mirror", "mirror?name={0}"),
        ("a connector", "connector?name={0}"),
        ("a broker", "broker?id=1"),
        ("clients", "clients?all=1"),
        ("a client", "client?id=moldau-console"),
        ("an access check", "access?user=user-0&operation=read&resource=many-0"),
        .. from page in (string[])
            ["users", "quotas", "usage", "brokers", "events", "transactions", "reassignments", "backup", "tables", "mirrors", "connectors"]
        select (page, page),
    ];

    public override bool IsDefault => false;

    public override bool NeedsPeer => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        int port = FreePorts.NextPair();
        using HttpClient browser = ClientOf(port),
            registry = ClientOf(port + 1),
            connect = ClientOf(FreePorts.NextPair());
        // The source of the mirrors lends its folder to the tables.
        await using BrokerUnderTest source = await BrokerUnderTest.StartAsync(contender, Tier);
        string folder = Directory.CreateDirectory(Path.Combine(source.Folder, "files")).FullName;
        var settings = new Dictionary<string, string>
        {
            ["moldau.console.listener"] = $"{port}",
            ["moldau.console.wait.ms"] = "60000",
            ["moldau.console.connect.url"] = $"{connect.BaseAddress}",
            ["moldau.tables.places"] = folder,
            ["moldau.registry.listener"] = $"{port + 1}",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
        };
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier, beside: settings);
        await using var services = new ConsoleServices(broker, source, folder, connect);
        await services.StartAsync();
        double[] usual = await MeasureRoundAsync("usual", 0, 1),
            tenfold = await MeasureRoundAsync("tenfold", Usual, Factor);
        return [.. tenfold.Zip(usual).SelectMany(static times => (double[])[times.First, times.First / times.Second])];

        async Task<double[]> MeasureRoundAsync(string name, int present, int factor)
        {
            await AddManyAsync(broker, registry, present, Usual * factor);
            await AddLargeAsync(broker, registry, name, factor);
            await services.AddAsync(name, factor);
            await UntilShownAsync(browser, name, ConsoleServices.Usual * factor);
            // Compilation in the first round would hide the growth.
            if (present == 0)
                await TimeAsync(browser, name);
            return await TimeAsync(browser, name);
        }
    }

    private static (string Name, string Address)[] PagesOfRecords(string topic, string kind) =>
        [
            ($"the list of {kind}", $"records?topic={topic}"),
            ($"a search in {kind}", $"records?topic={topic}&where=id%3D1&columns=id,items[*].sku"),
            ($"the live tail of {kind}", $"tail?topic={topic}"),
            ($"the download of {kind}", $"export?topic={topic}"),
        ];

    private static async Task UntilAsync(HttpClient client, string address, string text)
    {
        long began = Stopwatch.GetTimestamp();
        string answer = "";
        while (!answer.Contains(text, StringComparison.Ordinal))
        {
            if (Stopwatch.GetElapsedTime(began) > LongestPreparation)
                throw new ReplayException($"{client.BaseAddress}{address} lacks '{text}': {answer}");
            await Task.Delay(PollPause);
            try
            {
                answer = await client.GetStringAsync(address);
            }
            catch (HttpRequestException e)
            {
                answer = e.Message;
            }
        }
    }

    private static async Task UntilShownAsync(HttpClient browser, string name, int count)
    {
        foreach (string table in (string[])[name, $"{name}-{count - 1}"])
            await UntilAsync(browser, $"table?name={table}", "data-title=\"Column\"");
        await UntilAsync(browser, $"mirror?name={name}", $">{count} topics");
        await UntilAsync(browser, $"connector?name={name}-{count - 1}", ">1 of 1<");
    }

    private static HttpClient ClientOf(int port) =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{port}/") };

    private static async Task<double[]> TimeAsync(HttpClient browser, string name)
    {
        List<double> medians = [];
        foreach ((_, string address) in Pages)
        {
            List<double?> times = [];
            for (int i = 0; i < Requests; i++)
            {
                long began = Stopwatch.GetTimestamp();
                string page = await browser.GetStringAsync(address.Replace("{0}", name, StringComparison.Ordinal));
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                if (page.Contains("cannot be shown", StringComparison.Ordinal))
                    throw new ReplayException($"a part of the page '{address}' has failed");
            }

            medians.Add(Spread.Of(times)!.Median);
        }

        return [.. medians];
    }

    private static async Task AddManyAsync(BrokerUnderTest broker, HttpClient registry, int from, int to)
    {
        AdminClient admin = broker.Client.Admin;
        int[] numbers = [.. Enumerable.Range(from, to - from)];
        foreach (TopicCreation made in await admin.Topics.CreateAsync([.. numbers.Select(static i => new NewTopic($"many-{i}", 1, 1))]))
            made.ThrowIfFailed();
        await admin.Acls.CreateAsync([
            .. numbers.Select(static i => new AclEntry(ResourceType.Topic, $"many-{i}", $"User:user-{i}", AclOperation.Read)),
        ]);
        await Parallel.ForEachAsync(numbers, new ParallelOptions { MaxDegreeOfParallelism = ParallelClients }, async (i, token) =>
        {
            await using KafkaClient client = KafkaClient.Create(ClientOptions.For(broker.Bootstrap) with { ClientId = $"client-{i}" });
            await client.Admin.Groups.AlterOffsetsAsync($"group-{i}", [new CommittedOffset(new TopicPartition($"many-{i}", 0), 0)], token);
            await client.Admin.ScramUsers.SetAsync($"user-{i}", "password", cancellation: token);
            await client.Admin.Quotas.AlterAsync(
                [new(QuotaEntityType.User, $"user-{i}")],
                new Dictionary<string, double?> { ["producer_byte_rate"] = 1e6 },
                cancellation: token
            );
            await RegisterAsync(registry, $"many-{i}-value", fields: 1);
        });
    }

    // Two topics, a group and a subject, whose sizes are multiples of the usual ones.
    private static async Task AddLargeAsync(BrokerUnderTest broker, HttpClient registry, string name, int factor)
    {
        int partitions = UsualPartitions * factor;
        await AddTopicAsync(broker, name, partitions, static _ => UsualRecordBytes);
        await AddTopicAsync(broker, $"large-{name}", UsualPartitions, i =>
            (i == 1 ? LargestRecordBytes / Factor : UsualRecordBytes) * factor
        );
        await broker.Client.Admin.Groups.AlterOffsetsAsync(
            name,
            [.. Enumerable.Range(0, partitions).Select(i => new CommittedOffset(new TopicPartition(name, i), 0))]
        );
        await RegisterAsync(registry, name, Usual * factor - 1);
        await RegisterAsync(registry, name, Usual * factor);
    }

    // Each partition gets one record.
    private static async Task AddTopicAsync(BrokerUnderTest broker, string name, int partitions, Func<int, int> bytesOf)
    {
        (await broker.Client.Admin.Topics.CreateAsync([new NewTopic(name, partitions, 1)]))[0].ThrowIfFailed();
        await using var producer = new Producer(broker.Client);
        await Task.WhenAll(
            Enumerable
                .Range(0, partitions)
                .Select(i => producer.ProduceAsync(new ProducerRecord(name, JsonOf(i, bytesOf(i))) { Partition = i }))
        );
    }

    // Short tokens, of which each becomes an element of the page.
    private static byte[] JsonOf(int id, int bytes)
    {
        const string Item = "{\"sku\":\"a\",\"n\":1}";
        return Encoding.UTF8.GetBytes(
            $"{{\"id\":{id},\"items\":[{string.Join(',', Enumerable.Repeat(Item, bytes / (Item.Length + 1)))}]}}"
        );
    }

    private static async Task RegisterAsync(HttpClient registry, string subject, int fields)
    {
        string list = string.Join(
            ',',
            Enumerable.Range(0, fields).Select(static i => $"{{\"name\":\"f{i}\",\"type\":\"int\",\"default\":0}}")
        );
        var body = new JsonObject { ["schema"] = $"{{\"type\":\"record\",\"name\":\"R\",\"fields\":[{list}]}}" };
        using var content = new StringContent(body.ToJsonString(), null, "application/json");
        using HttpResponseMessage answer = await registry.PostAsync($"subjects/{subject}/versions", content);
        answer.EnsureSuccessStatusCode();
    }
}
