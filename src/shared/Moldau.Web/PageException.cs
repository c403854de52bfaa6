namespace Moldau.Web;

/// <summary>Thrown when a request is not served. The message is for its sender.</summary>
/// <param name="status">The status code of the response.</param>
/// <param name="message">What is wrong, and what to do.</param>
internal sealed class PageException(int status, string message) : Exception(message)
{
    /// <summary>Gets the status code of the response.</summary>
    public int Status => status;

    /// <summary>Gets the name of the form's field that is the cause; null if none is.</summary>
    public string? Field { get; init; }
}
