namespace Moldau.Web.Visitors;

/// <summary>Thrown when a response is cut off because its login no longer counts. The server closes the connection.</summary>
/// <param name="message">The reason, for the reader.</param>
internal sealed class LoginEndedException(string message) : IOException(message);
