using Moldau.Client.Tests.Clusters;
using Moldau.Fixtures;

[assembly: AssemblyFixture(typeof(ArrayPoolWatch))]
[assembly: AssemblyFixture(typeof(Peers))]
