namespace Moldau.Web.Producing;

/// <summary>Thrown when records cannot be taken.</summary>
/// <param name="status">The status code of the response.</param>
/// <param name="code">The error code of Confluent's REST proxy.</param>
/// <param name="message">What is wrong.</param>
internal sealed class ProducingException(int status, int code, string message) : Exception(message)
{
    /// <summary>Gets the status code of the response.</summary>
    public int Status => status;

    /// <summary>Gets the error code of Confluent's REST proxy.</summary>
    public int Code => code;

    /// <summary>Returns the exception for a body that does not have the expected form.</summary>
    public static ProducingException Invalid(string reason) => new(422, 42206, reason);
}
