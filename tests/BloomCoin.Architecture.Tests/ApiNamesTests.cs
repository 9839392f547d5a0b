using System.Text.Json;
using BloomCoin.Api;

namespace BloomCoin.Architecture.Tests;

public sealed class ApiNamesTests
{
    [Fact]   // with other names, JsonSerializer would read fee_rate as null and say nothing
    public void The_records_of_the_API_have_its_names_without_any_options()
    {
        var records = typeof(ApiJson).Assembly.GetExportedTypes().Where(type => ApiJson.Default.GetTypeInfo(type) is not null).ToList();
        Assert.Contains(typeof(Receipt), records);
        Assert.All(records, record => Assert.Equal(
            record.GetProperties().Select(property => JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name)),
            JsonSerializerOptions.Default.GetTypeInfo(record).Properties
                .Where(property => !property.IsExtensionData)   // it has no name in the JSON
                .Select(property => property.Name)));
    }
}
