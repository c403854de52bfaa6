using System.Net;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Protocol;

namespace Moldau.Web.Tests;

/// <summary>Shows pages while a broker hangs, and still counts as alive.</summary>
public sealed class SilentBrokerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pages_show_what_the_other_brokers_know_and_name_the_silent_one()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartWithoutTimeoutsAsync(
            new ConsoleOptions { Wait = TimeSpan.FromSeconds(2) }
        );
        AdminClient admin = cluster.Kafka.Client.Admin;
        int silent = (await admin.Quorum.DescribeAsync(Cancellation)).LeaderId % 3 + 1,
            other = silent % 3 + 1;
        await cluster.CreateAsync("orders", [other], [silent]);
        await cluster.Kafka.ProduceAsync(new ProducerRecord("orders", "an order"u8.ToArray()) { Partition = 0 });
        await admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new TopicPartition("orders", 0), 0)], Cancellation);
        await cluster.Browser.UntilAsync("records?topic=orders", "an order");
        cluster.Kafka.Pause(silent);

        (string Address, string Shown)[] pages =
        [
            ("records?topic=orders", "an order"),
            ("tail?topic=orders", "an order"),
            ("topic?name=orders", "retention.ms"),
            ("topic?name=orders", "Health 1 partition with a silent leader"),
            ("topics", "1 partition with a silent leader"),
            ("groups", $"Groups that broker {silent} coordinates are missing"),
            ("transactions", $"Transactions that broker {silent} coordinates are missing"),
            ("brokers", "online"),
            ($"broker?id={silent}", "Address"),
            ("", "2 of 3"),
            ("clients", "Clients"),
            ("events", "Events"),
        ];
        foreach ((string address, string shown) in pages)
        {
            // On a busy machine, the other brokers can be too late for a page as well.
            await cluster.Browser.UntilAsync(address, page =>
                page.Contains($">Broker {silent}</a>", StringComparison.Ordinal)
                && PageText.Of(page).Contains(shown, StringComparison.Ordinal)
            );
        }

        cluster.Kafka.Resume(silent);
        await cluster.Browser.UntilAsync("records?topic=orders", static page =>
            !page.Contains("does not answer", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Trait("category", "full")]
    public async Task Pages_that_cannot_be_shown_name_the_silent_broker()
    {
        // The registry is never asked.
        var options = new ConsoleOptions
        {
            Wait = TimeSpan.FromSeconds(2),
            Registry = static _ => new SchemaRegistryOptions { Addresses = [] },
        };
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartWithoutTimeoutsAsync(options);
        int silent = (await cluster.Kafka.Client.Admin.Quorum.DescribeAsync(Cancellation)).LeaderId % 3 + 1;
        await cluster.CreateAsync("orders", [silent]);
        await cluster.CreateAsync("_schemas", [silent]);
        cluster.Kafka.Pause(silent);
        cluster.Kafka.FailNext(ApiKey.ListPartitionReassignments, ErrorCode.NotController, times: int.MaxValue);

        foreach (
            string address in (string[])["reassignments", "edit-schema?subject=a", "schemas", "record?topic=orders&partition=0&offset=0"]
        )
        {
            (HttpStatusCode status, string page) = await cluster.Browser.OpenAsync(address);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
            Assert.Contains($">Broker {silent}</a>", page, StringComparison.Ordinal);
        }

        cluster.Kafka.Resume(silent);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task With_two_of_three_brokers_down_pages_neither_blame_the_third_nor_say_that_there_is_nothing()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartWithoutTimeoutsAsync(
            new ConsoleOptions { Wait = TimeSpan.FromSeconds(2) }
        );
        await cluster.CreateAsync("orders", [1, 2, 3], [2, 3, 1]);
        await cluster.Browser.PageAsync("topic?name=orders");
        cluster.Kafka.Kill(2);
        cluster.Kafka.Kill(3);

        await cluster.Browser.UntilAsync("groups", "No group was found, but the list is incomplete");
        await cluster.Browser.UntilAsync("transactions", "No transactional id was found, but the list is incomplete");
        foreach (string address in (string[])["", "group?id=billing", "topic?name=orders", "records?topic=orders", "users"])
        {
            // On a busy machine, broker 1 can be too late for a page.
            await cluster.Browser.UntilAsync(address, static page =>
                !Regex.IsMatch(PageText.Of(page), @"[Bb]roker 1 at \S+ does not answer|\(broker 1")
            );
        }
    }

    [Fact]
    public async Task A_broker_that_is_late_with_one_answer_is_told_from_one_that_is_down()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartAsync(
            options: new ConsoleOptions { Wait = TimeSpan.FromSeconds(2) }
        );
        string broker = $"Broker 1 at {cluster.Kafka.BootstrapServers}";
        await cluster.Browser.UntilAsync("groups", "There are no groups");

        cluster.Kafka.DelayAnswersTo("moldau-console", TimeSpan.FromMinutes(10), ApiKey.ListGroups);
        await cluster.Browser.UntilAsync("groups", $"{broker} runs, but is late with an answer");

        cluster.Kafka.Kill(1);
        await cluster.Browser.UntilAsync("groups", $"{broker} does not answer");
    }

    [Fact]
    public async Task Charts_go_on_without_the_silent_broker()
    {
        await using EmbeddedCluster cluster = await EmbeddedCluster.StartWithoutTimeoutsAsync(
            new ConsoleOptions { Wait = TimeSpan.FromSeconds(2) }
        );
        int silent = (await cluster.Kafka.Client.Admin.Quorum.DescribeAsync(Cancellation)).LeaderId % 3 + 1;
        await cluster.CreateAsync("orders", [silent % 3 + 1]);
        await cluster.CreateAsync("lost", [silent]);
        cluster.Kafka.Pause(silent);

        // Two samples, of which the first waits for the silent broker.
        await cluster.Clock.HurryAsync(
            cluster.Browser.UntilAsync("topic?name=orders", "Records in per second 0"),
            most: TimeSpan.FromSeconds(30)
        );
        cluster.Kafka.Resume(silent);
    }
}
