using BloomCoin.AppHost;

var builder = DistributedApplication.CreateBuilder(args);
try
{
    await new DemoCluster(builder, DemoOptions.Read(builder.Configuration)).Add();
}
catch (Exception refusal) when (refusal is DistributedApplicationException or IOException or UnauthorizedAccessException)
{
    await Console.Error.WriteLineAsync(refusal.Message);
    return 2;
}

await builder.Build().RunAsync();
return 0;
