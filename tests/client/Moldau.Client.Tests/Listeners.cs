namespace Moldau.Client.Tests;

/// <summary>Tests with listeners run alone: a listener changes what all clients of the process do, such as look-ups for the lag.</summary>
[CollectionDefinition(nameof(Listeners), DisableParallelization = true)]
public sealed class Listeners;
