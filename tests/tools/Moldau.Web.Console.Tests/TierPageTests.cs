using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Runtime;
using static Moldau.Cli.Fixtures.Tiering.TieredWard;

namespace Moldau.Web.Tests;

/// <summary>Shows a tiered topic in the console.</summary>
[Trait("category", "full")]
public sealed class TierPageTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);

    private readonly HurriedClock clock = new();

    [Fact]
    public async Task Pages_show_the_store_its_records_and_the_backlog()
    {
        await using Ward ward = await StartAsync();
        await using WebConsole console = ConsoleOf(ward);
        using var browser = new Browser(console.Url);
        await OffloadAsync(ward, 4);
        await browser.UntilAsync("records?topic=events", "record 0.");
        await browser.UntilAsync("records?topic=events&q=record+1&order=oldest&from=-2h", "record 1.");
        Assert.Equal(4, (await browser.PageAsync("export?topic=events")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);

        ward.Store.IsDown = true;
        await WriteAsync(ward, 4, 2);
        string[] pages = ["", "broker?id=1", "topic?name=events"];
        string page = "";
        foreach (string address in pages)
        {
            page = await browser.UntilAsync(address, "Copies fail: Cannot upload");
            Assert.Matches("(?s)memory://store.*In object storage 6.1 KiB.*Backlog 4 KiB", PageText.Of(page));
        }

        Assert.Equal(["0", "0", "2", "3", "6.1 KiB", "6.1 KiB", "4 KiB"], TierRowOf(page)[..7]);
    }

    [Fact]
    public async Task The_banner_names_a_backup_that_fails_before_the_doctor_has_answered()
    {
        await using Ward ward = await StartAsync(settings: ["moldau.backup.enable=true", "moldau.backup.age.ms=600"]);
        ward.Store.IsDown = true;
        await WriteAsync(ward, 0, 1);
        await Visit.UntilAsync(async () => (await Visit.ExamineAsync(ward.Bootstrap)).Urgent.Count > 0);
        await using WebConsole console = ConsoleOf(ward);
        using var browser = new Browser(console.Url);

        Assert.Matches(
            "(?s)needs attention.*</details><ul class=\"problems\"><li>The backup in memory://store",
            await browser.PageAsync("")
        );
    }

    [Fact]
    public async Task Pages_show_the_age_the_window_and_the_last_verification_of_the_backup()
    {
        await using Ward ward = await StartAsync(settings: ["moldau.backup.enable=true", "moldau.backup.age.ms=600"]);
        await using WebConsole console = ConsoleOf(ward);
        using var browser = new Browser(console.Url);
        foreach (string address in (string[])["broker?id=1", ""])
        {
            string page = await browser.UntilAsync(address, "(window: 24 h); verified");
            Assert.Matches("Backup in memory://store: .* old; restore points reach back", PageText.Of(page));
        }
    }

    [Fact]
    public async Task Apache_Kafka_tells_the_offsets_but_no_sizes()
    {
        await using Ward ward = await StartAsync(isKafka: true);
        await using WebConsole console = ConsoleOf(ward);
        using var browser = new Browser(console.Url);
        await OffloadAsync(ward, 4);
        string page = await browser.UntilAsync("topic?name=events", static each => TierRowOf(each) is ["0", "0", "2", "3", "–", ..]);
        Assert.Contains("Sizes and backlog are known only", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_a_dead_store_pages_show_the_local_records_and_name_the_cause(bool hangs)
    {
        const string Cause = "The object store does not answer for the older records of partition 0";
        await using Ward ward = await StartAsync();
        await using WebConsole console = ConsoleOf(ward);
        using var browser = new Browser(console.Url);
        await OffloadAsync(ward, 4);
        var never = new TaskCompletionSource();
        (ward.Store.IsDown, ward.Store.BeforeRequest) = (true, _ => hangs ? never.Task : Task.CompletedTask);

        (string Address, string Shown)[] pages =
        [
            ("records?topic=events", "record 3."),
            ("records?topic=events&order=oldest&from=-2h", Cause),
            ("record?topic=events&partition=0&offset=1", Cause),
        ];
        foreach ((string address, string shown) in pages)
        {
            Task<string> opening = browser.UntilAsync(address, page =>
                page.Contains(Cause, StringComparison.Ordinal) && page.Contains(shown, StringComparison.Ordinal)
            );
            await clock.HurryAsync(opening, most: 2 * Wait);
        }

        never.SetResult();
    }

    private static string[] TierRowOf(string page) => PageText.Rows(page.Split("<h2>Tiered storage</h2>")[^1]).FirstOrDefault([]);

    private WebConsole ConsoleOf(Ward ward) =>
        new(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            EmbeddedCluster.WithoutTimeouts(ward.Bootstrap),
            clock,
            NullLogger.Instance,
            new ConsoleOptions { Wait = Wait }
        );
}
