using System.Text;
using Moldau.Protocol;

namespace Moldau.Http;

/// <summary>
/// Sends the response to one request: complete, or in parts whose number is not known at the beginning. A response to HEAD has no body. All
/// methods throw an <see cref="IOException"/> when the client has gone.
/// </summary>
internal abstract class HttpReply(bool isHead)
{
    private const string PlainText = "text/plain; charset=utf-8",
        NoStore = "Cache-Control: no-store";

    private bool isInParts;

    /// <summary>Gets whether the response has begun, so that its status cannot be changed.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Gets or sets whether the connection is closed after the response.</summary>
    public bool ClosesConnection { get; set; }

    /// <summary>
    /// Gets or sets whether the client has logged in, or need not. Only then a long download keeps its place in a full server.
    /// </summary>
    public bool IsForUser { get; set; }

    /// <summary>
    /// Gets or sets a check that the client may still read, which precedes each part of a long response and throws to end it.
    /// </summary>
    public Func<Task>? AccessCheck { get; set; }

    /// <summary>Sends a response of a few lines.</summary>
    public Task SendAsync(int status, string text, params ReadOnlySpan<string> headers) =>
        SendAsync(status, PlainText, Encoding.UTF8.GetBytes(text), headers);

    /// <summary>Sends a response.</summary>
    /// <param name="status">The status code.</param>
    /// <param name="contentType">The type of the body.</param>
    /// <param name="body">The body.</param>
    /// <param name="headers">Further headers, such as <c>Allow: GET</c>.</param>
    public Task SendAsync(int status, string contentType, ReadOnlyMemory<byte> body, params ReadOnlySpan<string> headers)
    {
        HasBegun = true;
        return WriteHeadAsync(status, [$"Content-Type: {contentType}", .. headers, NoStore], body.Length, isHead ? default : body);
    }

    /// <summary>Sends the client to another address, to which it sends a GET.</summary>
    /// <param name="address">The address, relative to that of the request. Its letters are those of a URL.</param>
    /// <param name="headers">Further headers.</param>
    public Task RedirectAsync(string address, params ReadOnlySpan<string> headers)
    {
        // Another letter could end the header.
        Invariant.That(address.All(static letter => letter is > ' ' and <= '~'));
        return SendAsync(303, "", [$"Location: {address}", .. headers]);
    }

    /// <summary>Begins a response that is sent in parts.</summary>
    public Task BeginAsync(string contentType, params ReadOnlySpan<string> headers)
    {
        HasBegun = isInParts = true;
        return WriteHeadAsync(200, [$"Content-Type: {contentType}", .. headers, NoStore], length: null, default);
    }

    /// <summary>Sends the next part, which may be empty.</summary>
    public async Task SendPartAsync(ReadOnlyMemory<byte> part)
    {
        Invariant.That(isInParts);
        if (part.IsEmpty || isHead)
            return;
        if (AccessCheck is { } check)
            await check();
        await WritePartAsync(part);
    }

    /// <summary>Ends a response that was sent in parts.</summary>
    public Task EndAsync() => isHead ? Task.CompletedTask : WriteEndAsync();

    /// <summary>Writes the head, and the body if it is complete.</summary>
    /// <param name="status">The status code.</param>
    /// <param name="headers">The header lines, without those about the length and the connection.</param>
    /// <param name="length">The length of the body; null if parts follow.</param>
    /// <param name="body">The bytes that follow the head.</param>
    protected abstract Task WriteHeadAsync(int status, string[] headers, int? length, ReadOnlyMemory<byte> body);

    /// <summary>Writes a part that is not empty.</summary>
    protected abstract Task WritePartAsync(ReadOnlyMemory<byte> part);

    /// <summary>Writes the end of the parts.</summary>
    protected abstract Task WriteEndAsync();
}
