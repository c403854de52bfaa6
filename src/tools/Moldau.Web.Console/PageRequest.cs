using System.Globalization;
using Moldau.Client.Producing;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Operations.Connectors;
using Moldau.Operations.Tables;
using Moldau.Web.Records;
using Moldau.Web.Schemas;
using Moldau.Web.Visitors;

namespace Moldau.Web;

/// <summary>Represents a request for a page, with the access that the reader has to the cluster.</summary>
internal class PageRequest(HttpRequest request, Visitor visitor)
{
    /// <summary>The field of a form with the address of the page that it belongs to.</summary>
    public const string BackField = "back";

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

    /// <summary>Gets the reader's producer, which creates no topics.</summary>
    public Producer Producer => visitor.FormProducer;

    /// <summary>Gets the connections that the reader's live tails keep between their polls. For pages, not for forms.</summary>
    public TailConnections Tails => visitor.Tails;

    /// <summary>Gets the tables that the reader may see.</summary>
    public TablesOfTopic Tables => visitor.Tables;

    /// <summary>Gets what was measured since the reader came.</summary>
    public ClusterTrends Trends => visitor.Trends;

    /// <summary>Gets what the doctor finds with the permissions of the reader.</summary>
    public Checkup Checkup => visitor.Checkup;

    /// <summary>Gets the page of the console that the reader has come from; null if it is not known.</summary>
    public string? Back
    {
        get
        {
            string referrer = Uri.TryCreate(request.Header("referer"), UriKind.Absolute, out Uri? url)
                    ? $"./{url.Segments[^1]}{url.Query}"
                    : "",
                address = request.Method == "POST" ? fields[BackField] : referrer,
                path = $"/{address.Split('?')[0].TrimStart('.').Trim('/')}";
            bool isPage = address.Length > 0 && (ConsolePages.All.ContainsKey(path) || path == "/records");
            string query = address.Split('?', 2) is [_, var given] ? $"?{given}" : "";
            return isPage && path != request.Path ? (path == "/" ? "./" : path[1..]) + query : null;
        }
    }

    /// <inheritdoc cref="FormFields.this"/>
    public string this[string name] => fields[name];

    /// <summary>Returns the exception for a mistake in a field.</summary>
    public static PageException Mistake(string field, string message, int status = 400) => new(status, message) { Field = field };

    /// <inheritdoc cref="FormFields.Exact"/>
    public string Exact(string name) => fields.Exact(name);

    /// <summary>Returns a number; null if it is missing.</summary>
    /// <exception cref="PageException">It is no number.</exception>
    public int? Number(string name)
    {
        if (this[name] is not { Length: > 0 } text)
            return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw Mistake(name, $"{LabelOf(name)} has to be a number, not '{text}'.");
    }

    /// <summary>Returns a field that the page cannot do without, exactly: blanks are a part of a name.</summary>
    /// <exception cref="PageException">It is missing.</exception>
    public string Required(string name) => Exact(name) is { Length: > 0 } text ? text : throw Mistake(name, $"{LabelOf(name)} is missing.");

    /// <summary>Parses a field, without the blanks around it. A refusal of the parser becomes a mistake in that field.</summary>
    /// <exception cref="PageException">The parser refuses it.</exception>
    public T Parse<T>(string name, Func<string, T> parse)
    {
        try
        {
            return parse(this[name]);
        }
        catch (Exception e) when (e is UsageException or PageException { Field: null })
        {
            throw Mistake(name, e.Message);
        }
    }

    /// <summary>Returns how a message names a field.</summary>
    protected virtual string LabelOf(string name) => $"'{name}'";
}
