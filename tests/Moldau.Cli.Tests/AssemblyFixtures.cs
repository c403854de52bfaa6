[assembly: AssemblyFixture(typeof(MoldauCli))]
