using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Http;
using Moldau.Operations.Records;
using Moldau.Security;
using Moldau.Web.Records;
using Moldau.Web.Visitors;

namespace Moldau.Web.Pages;

/// <summary>
/// Sends the records that a search selects as a file with one JSON object on each line, as <c>moldau consume --format json</c> writes them.
/// </summary>
internal static class RecordsExport
{
    /// <summary>Sends the file.</summary>
    /// <exception cref="IOException">The file is incomplete. The server closes the connection, so that the download fails.</exception>
    public static async Task SendAsync(PageRequest page, HttpReply reply)
    {
        string? problem;
        try
        {
            problem = await SendRecordsAsync(page, reply);
        }
        catch (LoginEndedException e)
        {
            problem = e.Message;
        }

        if (problem is not null)
        {
            // With HTTP/1.0, which proxies may speak, every response ends with a closed connection: only this line tells.
            string last = new JsonObject { ["error"] = $"This file is incomplete. {problem}" }.ToJsonString();
            reply.AccessCheck = null;
            await reply.SendPartAsync(Encoding.UTF8.GetBytes($"{last}\n"));
            throw new IOException(problem);
        }

        await reply.EndAsync();
    }

    // Returns why records are missing; null if all were sent.
    private static async Task<string?> SendRecordsAsync(PageRequest page, HttpReply reply)
    {
        var selection = new RecordSelection(page);
        TopicMetadata topic = await RecordSelection.FindTopicAsync(page.Cluster, page.Required("topic"));
        await using RecordScan scan = await selection.BeginAsync(
            topic,
            (await selection.OptionsAsync(topic)) with
            {
                Reader = page.PatientCluster,
            }
        );
        if (scan.Unread.Count > 0)
            throw new PageException(503, $"{scan.DescribeUnread()}: the file would lack records. Choose a partition, or wait.");
        var printer = new RecordPrinter("json", [], []);
        string? problem;
        try
        {
            await scan.ReadAllAsync(selection.Filter, record =>
            {
                printer.Print(record);
                return printer.IsFull ? FlushAsync() : Task.CompletedTask;
            });
            problem = scan.Unread.Count > 0 ? scan.DescribeUnread() : null;
        }
        catch (KafkaException e) when (reply.HasBegun || !AccessErrors.IsRefusal(e.Code))
        {
            problem = e.Message;
        }

        await FlushAsync();
        return problem;

        // The file begins with its first part, so that a user who may not read the topic gets a page that says so.
        async Task FlushAsync()
        {
            if (!reply.HasBegun)
            {
                await reply.BeginAsync(
                    "application/x-ndjson",
                    // The name of a topic has only letters, digits, dots, underscores and hyphens.
                    $"Content-Disposition: attachment; filename=\"{topic.Name}.jsonl\"",
                    "X-Content-Type-Options: nosniff"
                );
            }

            using var part = new MemoryStream();
            printer.FlushTo(part);
            await reply.SendPartAsync(part.ToArray());
        }
    }
}
