using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands;

/// <summary>Reports the result of an operation for each of several items: one line per item, or one JSON document at the end.</summary>
/// <param name="json">Whether to write JSON.</param>
/// <param name="verb">The word printed before the name of a successful item, for example "created".</param>
internal sealed class ResultReport(bool json, string verb)
{
    private readonly Listing listing = new(new("Name", "name"), new("Error", "error"), new("Message", "message"));
    private bool hasFailed;

    /// <summary>Reports items that have all succeeded, and returns the exit code.</summary>
    public static int Succeeded(bool json, string verb, params IEnumerable<string> names)
    {
        var report = new ResultReport(json, verb);
        foreach (string name in names)
            report.Add(name, ErrorCode.None, null);
        return report.Complete();
    }

    public void Add(string name, ErrorCode error, string? message)
    {
        hasFailed |= error != ErrorCode.None;
        listing.Add(name, error == ErrorCode.None ? null : error.KafkaName(), message);
        if (json)
            return;
        if (error == ErrorCode.None)
            Console.Out.WriteLine(Terminal.Printable($"{verb} {name}"));
        else
            Terminal.Error($"{name}: {error.KafkaName()}{(message is null ? "" : $" ({message})")}");
    }

    /// <summary>Adds the results of a <see cref="CheckedChange"/>.</summary>
    /// <param name="results">The results.</param>
    /// <param name="missing">The error of an item that does not exist, if <c>--if-exists</c> accepts that.</param>
    public void AddAll(IEnumerable<ItemResult> results, ErrorCode missing = ErrorCode.None)
    {
        foreach ((string name, ErrorCode error, string? message) in results)
        {
            if (error != ErrorCode.None && error == missing)
                AddUnchanged(name, "does not exist");
            else
                Add(name, error, message);
        }
    }

    /// <summary>Adds a successful item to which another operation was applied.</summary>
    public void AddDone(string otherVerb, string name)
    {
        listing.Add(name, null, (JsonNode)otherVerb);
        if (!json)
            Console.Out.WriteLine(Terminal.Printable($"{otherVerb} {name}"));
    }

    /// <summary>Adds an item that needed no change.</summary>
    public void AddUnchanged(string name, string reason)
    {
        listing.Add(name, null, (JsonNode)reason);
        if (!json)
            Console.Out.WriteLine(Terminal.Printable($"{name}: {reason}"));
    }

    /// <summary>Writes the JSON document, if requested, and returns the exit code.</summary>
    /// <param name="detail">A further member of the first item in the JSON.</param>
    public int Complete(KeyValuePair<string, JsonNode?>? detail = null)
    {
        if (json)
        {
            JsonArray items = listing.ToJson();
            if (detail is { } member)
                items[0]!.AsObject().Add(member);
            JsonText.Write(items);
        }

        return hasFailed ? ExitCode.Failure : ExitCode.Success;
    }
}
