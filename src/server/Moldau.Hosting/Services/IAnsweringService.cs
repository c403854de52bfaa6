using Moldau.Security;

namespace Moldau.Hosting.Services;

/// <summary>Represents a built-in service with <see cref="ServiceDefinition.Endpoints"/>.</summary>
internal interface IAnsweringService : INodeService
{
    /// <summary>Authorizes and answers a request. Called on a socket thread, also before the start and after the stop.</summary>
    /// <exception cref="Client.KafkaException">The request is refused.</exception>
    Task<byte[]> AnswerAsync(string endpoint, Access caller, byte[] request);
}
