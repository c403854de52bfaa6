using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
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
        "each page of the console with 1,000 topics, groups, subjects, users, ACLs and quotas, 200 partitions, and JSON records of 60 KB and 1 MB",
        [.. Pages.SelectMany(static page => (Figure[])[new($"ms for {page.Name}"), new($"growth of {page.Name}")])]
    )
{
    private const int Usual = 100,
        Factor = 10,
        UsualPartitions = 20,
        UsualRecordBytes = 6000,
        LargestRecordBytes = 1_000_000,
        Requests = 11;

    private static readonly TimeSpan LongestPreparation = TimeSpan.FromMinutes(3),
        PollPause = TimeSpan.FromMilliseconds(200);

    // {0} is the name of the topic, group, subject, table, mirror and connector of one size.
    private static readonly (string Name, string Address)[] Pages =
    [
        ("a record of 1 MB", "record?topic={0}&partition=1&offset=0"),
        ("a record of 60 KB", "record?topic={0}&partition=0&offset=0"),
        ("records", "records?topic={0}"),
        ("a search", "records?topic={0}&where=id%3D1&columns=id,items[*].sku"),
        ("the live tail", "tail?topic={0}"),
        ("a download", "export?topic={0}"),
        ("the overview", ""),
        ("topics", "topics"),
        ("sorted topics", "topics?sort=-bytes"),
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
        ("a client", "client?id=moldau-console"),
        ("an access check", "access?user=user-0&operation=read&resource=many-0"),
        .. from page in (string[])
            [
                "users",
                "quotas",
                "usage",
                "brokers",
                "clients",
                "events",
                "transactions",
                "reassignments",
                "backup",
                "tables",
                "mirrors",
                "connectors",
            ]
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
            await AddManyAsync(broker.Client.Admin, registry, present, Usual * factor);
            await AddLargeAsync(broker, registry, name, factor);
            await services.AddAsync(name, factor);
            await UntilShownAsync(browser, name, ConsoleServices.Usual * factor);
            return await TimeAsync(browser, name);
        }
    }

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

    private static async Task AddManyAsync(AdminClient admin, HttpClient registry, int from, int to)
    {
        int[] numbers = [.. Enumerable.Range(from, to - from)];
        foreach (TopicCreation made in await admin.Topics.CreateAsync([.. numbers.Select(static i => new NewTopic($"many-{i}", 1, 1))]))
            made.ThrowIfFailed();
        await admin.Acls.CreateAsync([
            .. numbers.Select(static i => new AclEntry(ResourceType.Topic, $"many-{i}", $"User:user-{i}", AclOperation.Read)),
        ]);
        foreach (int i in numbers)
        {
            await admin.Groups.AlterOffsetsAsync($"group-{i}", [new CommittedOffset(new TopicPartition($"many-{i}", 0), 0)]);
            await admin.ScramUsers.SetAsync($"user-{i}", "password");
            await admin.Quotas.AlterAsync(
                [new(QuotaEntityType.User, $"user-{i}")],
                new Dictionary<string, double?> { ["producer_byte_rate"] = 1e6 }
            );
            await RegisterAsync(registry, $"many-{i}-value", fields: 1);
        }
    }

    // A topic, a group and a subject of one name, whose sizes are multiples of the usual ones.
    private static async Task AddLargeAsync(BrokerUnderTest broker, HttpClient registry, string name, int factor)
    {
        AdminClient admin = broker.Client.Admin;
        int partitions = UsualPartitions * factor;
        (await admin.Topics.CreateAsync([new NewTopic(name, partitions, 1)]))[0].ThrowIfFailed();
        await using (var producer = new Producer(broker.Client))
        {
            for (int i = 0; i < partitions; i++)
            {
                int bytes = i == 1 ? LargestRecordBytes / Factor * factor : UsualRecordBytes * factor;
                await producer.ProduceAsync(new ProducerRecord(name, JsonOf(i, bytes)) { Partition = i });
            }
        }

        await admin.Groups.AlterOffsetsAsync(
            name,
            [.. Enumerable.Range(0, partitions).Select(i => new CommittedOffset(new TopicPartition(name, i), 0))]
        );
        await RegisterAsync(registry, name, Usual * factor - 1);
        await RegisterAsync(registry, name, Usual * factor);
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
