using Moldau.Fixtures;

[assembly: AssemblyFixture(typeof(ArrayPoolWatch))]
