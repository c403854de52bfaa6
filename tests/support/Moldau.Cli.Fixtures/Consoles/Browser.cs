using System.Net;
using System.Text.RegularExpressions;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>Opens pages of a web console and sends their forms, as a browser does for one person.</summary>
internal sealed partial class Browser : IDisposable
{
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(20);

    private readonly HttpClient client;

    public Browser(string url, string? user = null)
    {
        client = new HttpClient { BaseAddress = new Uri(url) };
        User = user;
    }

    public string? User { get; }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Logs in. Returns the page that follows.</summary>
    public Task<(HttpStatusCode Status, string Page)> LogInAsync(string password, string next = "") =>
        SendAsync("login", ("user", User!), ("password", password), ("next", next));

    /// <summary>Opens a page. Redirections are followed.</summary>
    public async Task<(HttpStatusCode Status, string Page)> OpenAsync(string address) =>
        await ReadAsync(await client.GetAsync(address, Cancellation));

    /// <summary>Begins a download, whose body is read only as fast as the caller reads it.</summary>
    public Task<Stream> DownloadAsync(string address) => client.GetStreamAsync(address, Cancellation);

    /// <summary>Opens a page that must exist.</summary>
    public async Task<string> PageAsync(string address)
    {
        (HttpStatusCode status, string page) = await OpenAsync(address);
        Assert.True(status == HttpStatusCode.OK, $"{address}: {status}\n{page}");
        return page;
    }

    /// <summary>Opens a page again and again, until its text contains another. Returns that page.</summary>
    public Task<string> UntilAsync(string address, string text) =>
        UntilAsync(address, page => PageText.Of(page).Contains(text, StringComparison.Ordinal));

    /// <summary>Opens a page again and again, until it is the expected one. Fails if that takes longer than a limit, by default a minute.</summary>
    public async Task<string> UntilAsync(string address, Func<string, bool> isExpected, TimeSpan? longest = null)
    {
        long begun = TimeProvider.System.GetTimestamp();
        while (true)
        {
            string page = (await OpenAsync(address)).Page;
            Assert.True(TimeProvider.System.GetElapsedTime(begun) < (longest ?? TimeSpan.FromMinutes(1)), $"{address}:\n{page}");
            if (isExpected(page))
                return page;
            await Task.Delay(PollPause, Cancellation);
        }
    }

    /// <summary>Sends a form with the secret of a page, and accepts its warnings. Redirections are followed.</summary>
    public async Task<(HttpStatusCode Status, string Page)> ActAsync(string action, params (string Name, string Value)[] fields)
    {
        (HttpStatusCode status, string page) = await ProposeAsync(action, fields);
        return Consent().Match(page) is { Success: true } consent
            ? await ProposeAsync(action, [.. fields, ("accepted", consent.Groups[1].Value)])
            : (status, page);
    }

    /// <summary>Sends a form with the secret of a page once. The answer may be its warnings.</summary>
    public async Task<(HttpStatusCode Status, string Page)> ProposeAsync(string action, params (string Name, string Value)[] fields) =>
        await SendAsync(action, [("token", Token().Match(await PageAsync("topics")).Groups[1].Value), .. fields]);

    /// <summary>Sends a form as it is.</summary>
    public async Task<(HttpStatusCode Status, string Page)> SendAsync(string action, params (string Name, string Value)[] fields)
    {
        using var form = new FormUrlEncodedContent(fields.Select(static field => KeyValuePair.Create(field.Name, field.Value)));
        return await ReadAsync(await client.PostAsync(action, form, Cancellation));
    }

    /// <summary>Sends all further requests as a page of that server would.</summary>
    public void SendOrigin(string origin) => client.DefaultRequestHeaders.Add("Origin", origin);

    public void Dispose() => client.Dispose();

    private static async Task<(HttpStatusCode Status, string Page)> ReadAsync(HttpResponseMessage answer)
    {
        using (answer)
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
    }

    [GeneratedRegex("name=\"token\" value=\"([0-9a-f]+)\"")]
    private static partial Regex Token();

    [GeneratedRegex("name=\"accepted\" value=\"([0-9a-f]+)\"")]
    private static partial Regex Consent();
}
