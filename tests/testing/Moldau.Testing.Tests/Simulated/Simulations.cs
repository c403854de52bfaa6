namespace Moldau.Testing.Tests.Simulated;

/// <summary>Simulations keep a processor busy. They run after the other tests, which wait in real time.</summary>
[CollectionDefinition(nameof(Simulations), DisableParallelization = true)]
public sealed class Simulations;
