using System.Globalization;
using Moldau.Client.Producing;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Connectors;
using Moldau.Operations.Tables;
using Moldau.Web.Pages;
using Moldau.Web.Records;
using Moldau.Web.Schemas;
using Moldau.Web.Visitors;

namespace Moldau.Web;

/// <summary>Represents a request for a page, or a form that was sent, with the access that the reader has to the cluster.</summary>
internal sealed class PageRequest(HttpRequest request, Visitor visitor)
{
    private readonly FormFields fields = new(request);
    private readonly long begun = visitor.Cluster.Time.GetTimestamp();

    /// <summary>Gets the reader's access to the cluster. That of a page gives up on a silent broker soon; that of a form retries.</summary>
    public IClusterAccess Cluster => request.Method == "POST" ? visitor.Cluster : visitor.PromptCluster;

    /// <summary>Gets the reader's access to the cluster that retries, for downloads.</summary>
    public IClusterAccess PatientCluster => visitor.Cluster;

    /// <summary>Gets the brokers for which the reader's pages have stopped waiting since this request has begun.</summary>
    public IReadOnlyList<int> SilentBrokers => Cluster.Client.Cluster.Links.SilentSince(begun);

    /// <inheritdoc cref="Visitor.User"/>
    public string? User => visitor.User;

    /// <inheritdoc cref="ConsoleOptions.Connect"/>
    public ConnectApi? Connect { get; init; }

    /// <summary>Gets the schemas that the reader may see.</summary>
    public ConsoleSchemas Schemas => visitor.Schemas;

    /// <summary>Gets the reader's producer.</summary>
    public Producer Producer => visitor.Producer;

    /// <summary>Gets the connections that the reader's live tails keep between their polls. For pages, not for forms.</summary>
    public TailConnections Tails => visitor.Tails;

    /// <summary>Gets the tables that the reader may see.</summary>
    public TablesOfTopic Tables => visitor.Tables;

    /// <summary>Gets what was measured since the reader came.</summary>
    public ClusterTrends Trends => visitor.Trends;

    /// <summary>Gets what the doctor finds with the permissions of the reader.</summary>
    public Checkup Checkup => visitor.Checkup;

    /// <summary>Returns a field without blanks around it; empty if it is missing.</summary>
    public string this[string name] => fields[name];

    /// <inheritdoc cref="FormFields.Exact"/>
    public string Exact(string name) => fields.Exact(name);

    /// <summary>Gets all fields.</summary>
    public FormFields Fields => fields;

    /// <summary>Runs the checks of a change, unless the reader has accepted their warnings. They do not wait for a silent broker.</summary>
    /// <exception cref="UnacceptedException">They have warnings.</exception>
    public async Task CheckAsync(Func<ChangeCheck, Task> checks)
    {
        if (this[WarningPage.Accepted].Length > 0)
            return;
        List<string> warnings = [];
        await checks(new ChangeCheck(visitor.PromptCluster, warnings.Add, warnings.Add));
        if (warnings.Count > 0)
            throw new UnacceptedException(warnings);
    }

    /// <summary>Returns a number; null if it is missing.</summary>
    /// <exception cref="PageException">It is no number.</exception>
    public int? Number(string name) =>
        this[name] is not { Length: > 0 } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number
        : throw new PageException(400, $"{name} has to be a number, not '{text}'.");

    /// <summary>Returns a field that the page cannot do without.</summary>
    /// <exception cref="PageException">It is missing.</exception>
    public string Required(string name) =>
        this[name] is { Length: > 0 } text ? text : throw new PageException(400, $"'{name}' is missing.");

    /// <summary>Returns a required field that the reader has typed once more, to confirm a change that cannot be undone.</summary>
    /// <exception cref="PageException">It is missing, or the reader has typed something else.</exception>
    public string Confirmed(string name, string what, string purpose)
    {
        string text = Required(name);
        return this["confirmed"] == text ? text : throw new PageException(400, $"Type {what}, {text}, to {purpose}.");
    }
}
